import YAMLDocuments

/// Parses literal Erlang terms, as `file:consult` does.
struct ErlangParser {
  var scanner: ErlangScanner

  private static let depthLimit = 32

  init(_ file: NamedText) {
    scanner = ErlangScanner(file)
  }

  /// The only term of `file`, with or without a final full stop.
  static func parse(_ file: NamedText) throws(DocumentError) -> ErlangTerm {
    var parser = ErlangParser(file)
    let result = try parser.term()
    _ = parser.scanner.accept(".")
    try parser.expectEnd()
    return result
  }

  mutating func expectEnd() throws(DocumentError) {
    guard scanner.peek() == nil else { throw scanner.error("expected nothing after the term") }
  }

  /// Consumes the comma before the next element and returns true, or consumes `closing`.
  mutating func hasElement(before closing: String, isFirst: Bool) throws(DocumentError) -> Bool {
    if scanner.accept(closing) { return false }
    if isFirst { return true }
    try scanner.expect(",", "or `\(closing)`")
    guard scanner.peek() != closing.unicodeScalars.first else {
      throw scanner.error("remove the comma before `\(closing)`")
    }
    return true
  }

  mutating func term(depth: Int = 0) throws(DocumentError) -> ErlangTerm {
    guard depth < Self.depthLimit else {
      throw scanner.error("expected at most \(Self.depthLimit) levels of nesting")
    }
    if scanner.accept("[") { return .list(try elements(before: "]", depth: depth)) }
    if scanner.accept("{") { return try tuple(depth: depth) }
    if scanner.accept("#") { return try map(depth: depth) }
    if scanner.accept("<<") { return try binary() }
    if let text = try scanner.string() { return .string(text) }
    if let number = try scanner.number() { return number }
    let isQuoted = scanner.peek() == "'"
    guard let name = try scanner.atom() else {
      throw scanner.error("expected an Erlang term, such as a number, an atom or a quoted string")
    }
    if name == "fun", !isQuoted { return try function() }
    return .atom(name)
  }

  private mutating func elements(
    before closing: String, depth: Int
  ) throws(DocumentError) -> [ErlangTerm] {
    var items: [ErlangTerm] = []
    while try hasElement(before: closing, isFirst: items.isEmpty) {
      items.append(try term(depth: depth + 1))
    }
    return items
  }

  private mutating func tuple(depth: Int) throws(DocumentError) -> ErlangTerm {
    let items = try elements(before: "}", depth: depth)
    // `{{ name }}` is valid Erlang, but no setting has this form.
    if items.count == 1, case .tuple(let inner) = items[0], inner.count == 1 {
      throw scanner.error("found a template placeholder; pass the rendered file")
    }
    return .tuple(items)
  }

  private mutating func map(depth: Int) throws(DocumentError) -> ErlangTerm {
    try scanner.expect("{", "after `#`; comments start with %")
    var entries: [ErlangTerm] = []
    while try hasElement(before: "}", isFirst: entries.isEmpty) {
      let key = try term(depth: depth + 1)
      try scanner.expect("=>", "after the key of a map")
      entries.append(.tuple([key, try term(depth: depth + 1)]))
    }
    return .map(entries)
  }

  private mutating func binary() throws(DocumentError) -> ErlangTerm {
    var text = ""
    var isText = true
    var isFirst = true
    while try hasElement(before: ">>", isFirst: isFirst) {
      isFirst = false
      if let part = try scanner.string() {
        text += part
      } else if try scanner.number() != nil {
        isText = false
      } else {
        throw scanner.error("expected a string or a number in a binary")
      }
      while scanner.accept(":") || scanner.accept("/") || scanner.accept("-") {
        if try scanner.number() != nil {
          isText = false
        } else if try scanner.atom() == nil {
          throw scanner.error("expected a size or a type in a binary")
        }
      }
    }
    return isText ? .binary(text) : .opaque
  }

  private mutating func function() throws(DocumentError) -> ErlangTerm {
    guard try scanner.atom() != nil, scanner.accept(":"), try scanner.atom() != nil,
      scanner.accept("/"), try scanner.number() != nil
    else { throw scanner.error("expected `fun module:function/arity`") }
    return .opaque
  }
}
