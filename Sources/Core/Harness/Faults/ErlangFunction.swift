import Environment

/// The calls of one function of RabbitMQ: `module:name`, `module:name/2` or `module:name(next, _)`.
///
/// Its parts can only be atoms and integers, so it cannot carry code into a node.
package struct ErlangFunction: Hashable, Sendable, CustomStringConvertible {
  package static let syntax =
    #"a function such as ra_log:append/2, or "osiris_log:init_offset_reader(next, _, 2)""#

  private static let reservedWords =
    """
    after and andalso band begin bnot bor bsl bsr bxor case catch cond div else end fun if let \
    maybe not of or orelse receive rem try when xor
    """.fields(separatedBy: " ")

  /// The module and the name, as Erlang writes them.
  private let module: String
  private let name: String
  /// Nil matches every arity.
  private let arguments: [String]?

  package init?(_ text: String) {
    guard let (module, call) = text.trimmingSpace.cut(atFirst: ":") else { return nil }
    var name = call
    var written: [String]?
    if let (before, list) = call.cut(atFirst: "("), list.hasSuffix(")") {
      let inner = String(list.dropLast()).trimmingSpace
      name = before
      written =
        inner.isEmpty
        ? []
        : inner.split(separator: ",", omittingEmptySubsequences: false)
          .map { String($0).trimmingSpace }
    } else if let (before, count) = call.cut(atLast: "/"), let arity = UInt8(count.trimmingSpace) {
      name = before
      written = Array(repeating: "_", count: Int(arity))
    }
    let arguments = written?.compactMap {
      $0 == "_" ? $0 : Int($0).map(String.init) ?? Self.atom($0)
    }
    guard let module = Self.atom(module.trimmingSpace), let name = Self.atom(name.trimmingSpace),
      arguments?.count == written?.count
    else { return nil }
    self.module = module
    self.name = name
    self.arguments = arguments
  }

  /// Quotes may hold the name that the compiler gives to a fun, such as `'-init/1-fun-0-'`.
  private static func atom(_ text: String) -> String? {
    let isQuoted = text.count > 2 && text.hasPrefix("'") && text.hasSuffix("'")
    let word = isQuoted ? String(text.dropFirst().dropLast()) : text
    func consists(of symbols: String) -> Bool {
      word.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || symbols.contains($0)) }
    }
    guard word.count <= 100, word != "_" else { return nil }
    if word.first?.isLowercase == true, consists(of: "_@") {
      return reservedWords.contains(word) ? "'\(word)'" : word
    }
    return isQuoted && consists(of: "_@/^.-") ? text : nil
  }

  package var arity: Int? { arguments?.count }

  /// Without arity or arguments.
  package var qualifiedName: String { "\(module):\(name)" }

  package var description: String {
    guard let arguments else { return qualifiedName }
    if arguments.allSatisfy({ $0 == "_" }) { return "\(qualifiedName)/\(arguments.count)" }
    return "\(qualifiedName)(\(arguments.joined(separator: ", ")))"
  }

  /// The arguments of `stoat_failpoint:arities/2`.
  package var moduleAndName: String { "\(module), \(name)" }

  /// The term that stoat_failpoint.erl takes.
  package var term: String {
    let patterns = arguments?.map { $0 == "_" ? "'_'" : $0 }.joined(separator: ", ")
    return "{\(moduleAndName), \(patterns.map { "[\($0)]" } ?? "'_'")}"
  }
}
