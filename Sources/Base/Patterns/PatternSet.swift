import CPCRE

/// Regular expressions that are compiled once and searched for in many names.
package final class PatternSet {
  /// A search exceeded its limit, or the time for all searches ran out.
  package struct TooSlow: Error {
    /// The expression that backtracked most; nil if none stands out.
    package let index: Int?
  }

  /// The backtracking steps within which almost every search ends.
  private static let ordinarySteps: UInt32 = 256

  private let codes: [OpaquePointer?]
  private let data = pcre2_match_data_create_8(1, nil)
  private let context = pcre2_match_context_create_8(nil)
  /// The expressions by the literal with which a match must begin. Some clusters have a policy per
  /// queue, and trying each on every name would take quadratic time.
  private let byPrefix: [ArraySlice<UInt8>: [Int]]
  private let prefixLengths: [Int]
  private var slowSearches: [Int]

  package init(_ expressions: [RegularExpression]) {
    codes = expressions.map { try? RegularExpression.compile($0.text) }
    let prefixes = expressions.map { Self.literalPrefix(of: $0.text)[...] }
    byPrefix = Dictionary(grouping: prefixes.indices) { prefixes[$0] }
    let lengths = Set(prefixes.map(\.count))
    prefixLengths = lengths.sorted()
    slowSearches = expressions.map { _ in 0 }
  }

  deinit {
    for code in codes { pcre2_code_free_8(code) }
    pcre2_match_data_free_8(data)
    pcre2_match_context_free_8(context)
  }

  /// The positions of the expressions that match, in ascending order.
  package func matches(
    _ name: String, backtrackingLimit: UInt32, isOverdue: () -> Bool
  ) throws(TooSlow) -> [Int] {
    if isOverdue() { throw slowest }
    // The extra byte gives an empty name an address.
    let bytes = Array(name.utf8) + [0]
    var found: [Int] = []
    for length in prefixLengths where length < bytes.count {
      for index in byPrefix[bytes[..<length]] ?? [] {
        var result = search(index, in: bytes, limit: Self.ordinarySteps)
        if result == PCRE2_ERROR_MATCHLIMIT {
          slowSearches[index] += 1
          if isOverdue() { throw slowest }
          result = search(index, in: bytes, limit: backtrackingLimit)
        }
        if result == PCRE2_ERROR_MATCHLIMIT { throw TooSlow(index: index) }
        if result >= 0 { found.append(index) }
      }
    }
    return found.sorted()
  }

  private var slowest: TooSlow {
    TooSlow(index: slowSearches.max().flatMap { $0 > 0 ? slowSearches.firstIndex(of: $0) : nil })
  }

  private func search(_ index: Int, in bytes: [UInt8], limit: UInt32) -> Int32 {
    _ = pcre2_set_match_limit_8(context, limit)
    return pcre2_match_8(codes[index], bytes, bytes.count - 1, 0, 0, data, context)
  }

  private static func literalPrefix(of text: String) -> [UInt8] {
    var rest = Array(text.utf8)[...]
    guard rest.popFirst() == UInt8(ascii: "^"), !rest.contains(UInt8(ascii: "|")) else { return [] }
    var literal: [UInt8] = []
    while var byte = rest.popFirst() {
      if byte == UInt8(ascii: "\\"), let next = rest.first, ".-".utf8.contains(next) {
        byte = rest.removeFirst()
      } else if byte >= 0x80 || #"\.^$()[]{}*+?"#.utf8.contains(byte) {
        // A quantifier can make the last byte optional.
        return literal.dropLast()
      }
      literal.append(byte)
    }
    return literal
  }
}
