/// Parses the PCRE syntax that `PolicyPattern` matches.
struct PatternParser {
  typealias Node = PolicyPattern.Node

  /// Why a pattern cannot be compiled.
  struct Problem: Error {
    let text: String
  }

  private var rest: ArraySlice<UInt8>
  private var ignoresCase = false
  private var depth = 0

  init(_ text: String) {
    rest = Array(text.utf8)[...]
  }

  mutating func pattern() throws(Problem) -> Node {
    let node = try alternatives()
    guard rest.isEmpty else { throw Problem(text: "unmatched )") }
    return node
  }

  private mutating func alternatives() throws(Problem) -> Node {
    var branches: [Node] = []
    repeat {
      var parts: [Node] = []
      while let next = rest.first, !"|)".utf8.contains(next) {
        guard try quantifier() == nil else {
          throw Problem(text: "a quantifier has nothing to repeat; .* matches any name")
        }
        rest.removeFirst()
        let node = try atom(next)
        guard let count = try quantifier() else {
          parts.append(node)
          continue
        }
        if skip("+") { throw Problem(text: "Stoat does not support possessive quantifiers") }
        _ = skip("?")
        parts.append(.repeated(node, least: count.lowerBound, most: count.upperBound))
      }
      branches.append(.sequence(parts))
    } while skip("|")
    return .alternatives(branches)
  }

  /// Nil if no quantifier follows. A brace that begins none is a literal.
  private mutating func quantifier() throws(Problem) -> ClosedRange<Int>? {
    if skip("*") { return 0...Int.max }
    if skip("+") { return 1...Int.max }
    if skip("?") { return 0...1 }
    guard rest.first == UInt8(ascii: "{"), let close = rest.firstIndex(of: UInt8(ascii: "}"))
    else { return nil }
    let bounds = rest[..<close].dropFirst()
      .split(separator: UInt8(ascii: ","), maxSplits: 1, omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
    guard let first = bounds.first, let last = bounds.last, let least = Int(first), least >= 0,
      let most = last.isEmpty ? Int.max : Int(last)
    else { return nil }
    guard least <= most else { throw Problem(text: "the numbers in {} are out of order") }
    rest = rest[(close + 1)...]
    return least...most
  }

  private mutating func atom(_ byte: UInt8) throws(Problem) -> Node {
    switch Unicode.Scalar(byte) {
    case "^": return .start
    case "$": return .end
    case ".": return .byte(Self.complement([UInt8(ascii: "\n")]))
    case "(": return try group()
    case "[": return .byte(try characterClass())
    case "\\":
      if skip("A") { return .start }
      if skip("z") || skip("Z") { return .end }
      if skip("b") { return Self.wordBoundary }
      if skip("B") { return .lookaround(Self.wordBoundary, isBehind: false, isNegated: true) }
      if skip("Q") {
        var literals: [Node] = []
        while !skip("\\E"), let next = rest.popFirst() { literals.append(.byte(folded([next]))) }
        return .sequence(literals)
      }
      let members = try escape()
      return .byte(folded(members))
    default: return .byte(folded([byte]))
    }
  }

  private mutating func group() throws(Problem) -> Node {
    if skip("?i)") {
      ignoresCase = true
      return .sequence([])
    }
    guard depth < 32 else { throw Problem(text: "groups are nested more than 32 deep") }
    let outerIgnoresCase = ignoresCase
    let openings = ["?=", "?!", "?<=", "?<!", "?:", "?i:", "?<", "?P<"]
    let opening = openings.first { rest.starts(with: $0.utf8) } ?? ""
    rest.removeFirst(opening.utf8.count)
    if opening.isEmpty, skip("?") {
      throw Problem(text: "Stoat does not support this kind of (? group")
    }
    if opening == "?i:" { ignoresCase = true }
    if opening.hasSuffix("<") { rest = rest.drop { $0 != UInt8(ascii: ">") }.dropFirst() }
    depth += 1
    let inner = try alternatives()
    depth -= 1
    ignoresCase = outerIgnoresCase
    guard skip(")") else { throw Problem(text: "missing )") }
    guard opening.hasSuffix("=") || opening.hasSuffix("!") else { return inner }
    return .lookaround(inner, isBehind: opening.hasPrefix("?<"), isNegated: opening.hasSuffix("!"))
  }

  private mutating func characterClass() throws(Problem) -> Set<UInt8> {
    let isNegated = skip("^")
    var members: [UInt8] = []
    repeat {
      let low = try classMember()
      members += low
      if low.count == 1, !rest.starts(with: "-]".utf8), skip("-") {
        let high = try classMember()
        if high.count == 1 {
          guard low[0] <= high[0] else { throw Problem(text: "a range in [] is out of order") }
          members += Array(low[0]...high[0])
        } else {
          members += high + [UInt8(ascii: "-")]
        }
      }
    } while !skip("]")
    return isNegated ? Self.complement(folded(members)) : folded(members)
  }

  private mutating func classMember() throws(Problem) -> [UInt8] {
    for named in Self.posixClasses where rest.starts(with: "[:\(named.name):]".utf8) {
      rest.removeFirst(named.name.utf8.count + 4)
      return named.members
    }
    if skip("[:") { throw Problem(text: "Stoat does not support this POSIX class") }
    guard let next = rest.popFirst() else { throw Problem(text: "missing ]") }
    return try next == UInt8(ascii: "\\") ? escape() : [next]
  }

  /// The bytes that the escape after a backslash matches.
  private mutating func escape() throws(Problem) -> [UInt8] {
    guard let next = rest.popFirst() else { throw Problem(text: "\\ at the end") }
    switch Unicode.Scalar(next) {
    case "d": return Self.digits
    case "w": return Self.word
    case "s": return Self.space
    case "D": return Self.complement(Set(Self.digits)).sorted()
    case "W": return Self.complement(Set(Self.word)).sorted()
    case "S": return Self.complement(Set(Self.space)).sorted()
    case "t": return [9]
    case "n": return [10]
    case "r": return [13]
    case "x":
      guard let code = UInt8(String(decoding: rest.prefix(2), as: UTF8.self), radix: 16) else {
        throw Problem(text: "\\x needs two hexadecimal digits")
      }
      rest = rest.dropFirst(2)
      return [code]
    default:
      guard next == UInt8(ascii: "_") || !Self.word.contains(next) else {
        throw Problem(text: "Stoat does not support \\\(Unicode.Scalar(next))")
      }
      return [next]
    }
  }

  private mutating func skip(_ text: String) -> Bool {
    guard rest.starts(with: text.utf8) else { return false }
    rest.removeFirst(text.utf8.count)
    return true
  }

  private func folded(_ members: [UInt8]) -> Set<UInt8> {
    guard ignoresCase else { return Set(members) }
    let otherCase: [UInt8] = members.filter { Self.letters.contains($0) }.map { $0 ^ 0x20 }
    return Set(members + otherCase)
  }

  private static func complement(_ excluded: Set<UInt8>) -> Set<UInt8> {
    Set(UInt8.min...UInt8.max).subtracting(excluded)
  }

  private static let digits = Array(UInt8(ascii: "0")...UInt8(ascii: "9"))
  private static let lower = Array(UInt8(ascii: "a")...UInt8(ascii: "z"))
  private static let upper = Array(UInt8(ascii: "A")...UInt8(ascii: "Z"))
  private static let letters: [UInt8] = lower + upper
  private static let word: [UInt8] = letters + digits + [UInt8(ascii: "_")]
  private static let space: [UInt8] = [9, 10, 11, 12, 13, 32]

  private static let posixClasses: [(name: String, members: [UInt8])] = [
    ("alpha", letters), ("digit", digits), ("alnum", letters + digits), ("lower", lower),
    ("upper", upper), ("space", space), ("word", word),
    ("xdigit", Array("0123456789abcdefABCDEF".utf8)),
  ]

  private static var wordBoundary: Node {
    let letter = Node.byte(Set(word))
    return .alternatives(
      [true, false].map { (isStart: Bool) -> Node in
        .sequence([
          .lookaround(letter, isBehind: true, isNegated: isStart),
          .lookaround(letter, isBehind: false, isNegated: !isStart),
        ])
      })
  }
}
