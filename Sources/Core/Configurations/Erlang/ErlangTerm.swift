/// A literal Erlang term, as in advanced.config.
enum ErlangTerm: Hashable, Sendable {
  case atom(String)
  case integer(Int)
  /// A float, or an integer beyond 64 bits, in Erlang's notation.
  case number(String)
  case string(String)
  case binary(String)
  case list([ErlangTerm])
  case tuple([ErlangTerm])
  /// The entries are tuples of key and value.
  case map([ErlangTerm])
  /// A fun, or a binary that is not text. Its content is not kept, and nodes never get it.
  case opaque

  /// The key and value of `{key, Value}`.
  var property: (key: String, value: ErlangTerm)? {
    guard case .tuple(let parts) = self, parts.count == 2, case .atom(let key) = parts[0] else {
      return nil
    }
    return (key, parts[1])
  }

  var integerValue: Int? {
    guard case .integer(let value) = self else { return nil }
    return value
  }

  var atomName: String? {
    guard case .atom(let name) = self else { return nil }
    return name
  }

  /// The term on one line, without spaces and comments.
  var text: String {
    switch self {
    case .atom(let name): Self.isBareAtom(name) ? name : Self.quoted(name, by: "'")
    case .integer(let value): String(value)
    case .number(let written): written
    case .string(let value): Self.quoted(value, by: "\"")
    case .binary(let value): "<<" + Self.quoted(value, by: "\"") + ">>"
    case .list(let items): "[" + Self.joined(items) + "]"
    case .tuple(let items): "{" + Self.joined(items) + "}"
    case .map(let entries): "#{" + entries.map(\.entryText).joined(separator: ",") + "}"
    case .opaque: "undefined"
    }
  }

  /// Whether `name` is an atom that needs no quotes.
  static func isBareAtom(_ name: String) -> Bool {
    name.utf8.first?.isLowercaseByte == true && name.utf8.allSatisfy(\.isWordByte)
      && !reservedWords.contains(name)
  }

  private static let reservedWords = [
    "after", "and", "andalso", "band", "begin", "bnot", "bor", "bsl", "bsr", "bxor", "case",
    "catch", "cond", "div", "else", "end", "fun", "if", "let", "maybe", "not", "of", "or",
    "orelse", "receive", "rem", "try", "when", "xor",
  ]

  private var entryText: String {
    guard case .tuple(let parts) = self else { return text }
    return parts.map(\.text).joined(separator: " => ")
  }

  private static func joined(_ items: [ErlangTerm]) -> String {
    items.map(\.text).joined(separator: ",")
  }

  private static func quoted(_ value: String, by quote: Unicode.Scalar) -> String {
    var result = String(quote)
    for scalar in value.unicodeScalars {
      if scalar == quote || scalar == "\\" {
        result += "\\\(scalar)"
      } else if (0x20...0x7E).contains(scalar.value) {
        result.unicodeScalars.append(scalar)
      } else {
        result += "\\x{\(String(scalar.value, radix: 16))}"
      }
    }
    return result + String(quote)
  }
}
