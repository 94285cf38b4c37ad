import Environment
import YAMLDocuments

/// Reads the tokens of Erlang terms. Its errors quote nothing of the input.
struct ErlangScanner {
  private let file: NamedText
  private let scalars: [Unicode.Scalar]
  private var position = 0
  private(set) var line: Int

  init(_ file: NamedText) {
    self.file = file
    line = file.line(1)
    scalars = Array(file.content.unicodeScalars)
  }

  /// The next character after white space and comments; nil at the end.
  mutating func peek() -> Unicode.Scalar? {
    var isInComment = false
    while let scalar = ahead(0) {
      if scalar == "%" { isInComment = true }
      if scalar == "\n" { isInComment = false }
      guard isInComment || scalar.properties.isWhitespace else { return scalar }
      advance()
    }
    return nil
  }

  /// Consumes `token` if it is next.
  mutating func accept(_ token: String) -> Bool {
    guard peek() != nil, scalars[position...].starts(with: token.unicodeScalars) else {
      return false
    }
    position += token.unicodeScalars.count
    return true
  }

  mutating func expect(_ token: String, _ purpose: String) throws(DocumentError) {
    guard accept(token) else { throw error("expected `\(token)` \(purpose)") }
  }

  /// A syntax error at the current line, or at the template placeholder that caused it.
  func error(_ problem: String) -> DocumentError {
    let rows = file.content.textLines.prefix(line - file.line(0))
    let place = max(1, rows.count)
    for (index, row) in rows.enumerated() where !row.trimmingSpace.hasBytePrefix("%") {
      // Text in quotes causes no syntax error, and may be a secret.
      let pieces = row.fields(separatedBy: "\"", omittingEmpty: false)
      let code = pieces.indices.filter { $0 % 2 == 0 }.map { pieces[$0] }.joined()
      let isPlaceholder =
        code.contains(byte: "$")
        || TemplateMarker.enclosed(in: code, "{{", "}}")?.contains(byte: ",") == false
        || code.contains("{{ ")
      if TemplateMarker.hasStatement(row) || (index + 1 == place && isPlaceholder),
        let problem = TemplateMarker.problem(in: code)
      {
        return DocumentError(file: file.name, line: file.line(index + 1), problem: problem)
      }
    }
    let ending = position < scalars.count ? "" : ", found the end of the text"
    return DocumentError(file: file.name, line: file.line(place), problem: problem + ending)
  }

  /// The atom that is next, if there is one.
  mutating func atom() throws(DocumentError) -> String? {
    guard let first = peek() else { return nil }
    if first == "'" { return try quotedText(until: "'") }
    guard first.properties.isLowercase else { return nil }
    return run { $0.properties.isAlphabetic || Self.isDigit($0) || $0 == "_" || $0 == "@" }
  }

  /// The string that is next, if there is one. Adjacent strings are one.
  mutating func string() throws(DocumentError) -> String? {
    guard peek() == "\"" else { return nil }
    var text = ""
    while peek() == "\"" { text += try quotedText(until: "\"") }
    return text
  }

  /// The number that is next, if there is one: `-1`, `1_000`, `16#ff`, `$a` or `1.5e3`.
  mutating func number() throws(DocumentError) -> ErlangTerm? {
    if accept("$") {
      guard let scalar = try character() else { throw error("expected a character after `$`") }
      return .integer(Int(scalar.value))
    }
    let sign = accept("-") ? "-" : ""
    let isSigned = !sign.isEmpty || accept("+")
    guard Self.isDigit(peek()) else {
      if isSigned { throw error("expected a number after the sign") }
      return nil
    }
    let whole = digits()
    if ahead(0) == "#" {
      advance()
      let written = run { $0.isASCII && UInt8(ascii: $0).isWordByte }.filter { $0 != "_" }
      guard let base = Int(whole), (2...36).contains(base),
        let value = Int(sign + written, radix: base)
      else { throw error("expected an integer of at most 64 bits in a base from 2 to 36") }
      return .integer(value)
    }
    guard ahead(0) == ".", Self.isDigit(ahead(1)) else {
      if let value = Int(sign + whole) { return .integer(value) }
      return .number(sign + whole)
    }
    advance()
    var written = sign + whole + "." + digits()
    if ahead(0) == "e" || ahead(0) == "E" {
      advance()
      written += "e" + run { Self.isDigit($0) || $0 == "-" || $0 == "+" }
    }
    guard let value = Double(written), value.isFinite else { throw error("expected a valid float") }
    // Swift writes 1e-05, which Erlang cannot read.
    return .number(value.description.contains(byte: "e") ? written : value.description)
  }

  private func ahead(_ distance: Int) -> Unicode.Scalar? {
    position + distance < scalars.count ? scalars[position + distance] : nil
  }

  private mutating func advance() {
    if ahead(0) == "\n" { line += 1 }
    position += 1
  }

  private mutating func run(limit: Int = .max, of matches: (Unicode.Scalar) -> Bool) -> String {
    var text = ""
    let start = position
    while position - start < limit, let scalar = ahead(0), matches(scalar) {
      text.unicodeScalars.append(scalar)
      advance()
    }
    return text
  }

  private mutating func digits() -> String {
    run { Self.isDigit($0) || $0 == "_" }.filter { $0 != "_" }
  }

  private static func isDigit(_ scalar: Unicode.Scalar?) -> Bool {
    scalar.map { (0x30...0x39).contains($0.value) } ?? false
  }

  private mutating func quotedText(until quote: Unicode.Scalar) throws(DocumentError) -> String {
    let firstLine = line
    var text = ""
    advance()
    while ahead(0) != quote {
      guard let scalar = try character() else {
        throw DocumentError(file: file.name, line: firstLine, problem: "missing closing \(quote)")
      }
      text.unicodeScalars.append(scalar)
    }
    advance()
    return text
  }

  /// Consumes one character or escape sequence; nil at the end.
  private mutating func character() throws(DocumentError) -> Unicode.Scalar? {
    guard let first = ahead(0) else { return nil }
    advance()
    guard first == "\\" else { return first }
    let octal = run(limit: 3) { (0x30...0x37).contains($0.value) }
    if !octal.isEmpty { return try decode(octal, radix: 8) }
    guard let letter = ahead(0) else { return nil }
    advance()
    if letter == "x" {
      let isBraced = ahead(0) == "{"
      if isBraced { advance() }
      let code = run(limit: isBraced ? 8 : 2) { $0.properties.isASCIIHexDigit }
      if isBraced { try expect("}", "after a character code") }
      return try decode(code, radix: 16)
    }
    if letter == "^", let control = ahead(0) {
      advance()
      return Unicode.Scalar(UInt8(control.value & 0x1F))
    }
    return Self.escapes[letter] ?? letter
  }

  private static let escapes: [Unicode.Scalar: Unicode.Scalar] = [
    "b": "\u{8}", "d": "\u{7F}", "e": "\u{1B}", "f": "\u{C}", "n": "\n", "r": "\r", "s": " ",
    "t": "\t", "v": "\u{B}",
  ]

  private func decode(_ code: String, radix: Int) throws(DocumentError) -> Unicode.Scalar {
    guard let value = UInt32(code, radix: radix), let scalar = Unicode.Scalar(value) else {
      throw error("expected a valid character code after the backslash")
    }
    return scalar
  }
}
