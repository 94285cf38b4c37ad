import Environment

/// Recognises the placeholders of Jinja, Helm, ERB and shell templates.
enum TemplateMarker {
  /// The error for the first placeholder in `line`; nil if there is none.
  static func problem(in line: String) -> String? {
    placeholder(in: line).map {
      "found the template placeholder \($0); pass the rendered file, as it is on a RabbitMQ node"
    }
  }

  /// The first placeholder, up to any default value, which may be a secret.
  static func placeholder(in line: String) -> String? {
    for (opening, closing) in [("{{", "}}"), ("{%", "%}"), ("<%", "%>"), ("${", "}"), ("$(", ")")] {
      guard let inner = enclosed(in: line, opening, closing) else { continue }
      let lead = inner.utf8.prefix { "-= ".utf8.contains($0) }.count
      let name = inner.utf8.dropFirst(lead).prefix(80).prefix {
        $0.isWordByte || " .@$".utf8.contains($0)
      }
      let shown = String(inner.prefix(lead + name.count))
      return opening + shown + (shown == inner ? "" : "…") + closing
    }
    guard let parts = line.cut(atFirst: "$"), parts.before.utf8.last?.isWordByte != true else {
      return nil
    }
    let name = String(decoding: parts.after.utf8.prefix(while: \.isWordByte), as: UTF8.self)
    let isVariable = name.count > 1 && name == name.uppercased() && name.first?.isLetter == true
    return isVariable ? "$" + name : nil
  }

  static func occurs(in line: String) -> Bool {
    hasStatement(line) || encloses(line, "{{", "}}")
  }

  /// Whether `line` has a Jinja or ERB tag. Unlike `{{`, these are not valid Erlang.
  static func hasStatement(_ line: String) -> Bool {
    encloses(line, "{%", "%}") || encloses(line, "<%", "%>")
  }

  /// Whether `line` has `${NAME}`, which RabbitMQ takes literally.
  static func hasShellVariable(_ line: String) -> Bool { encloses(line, "${", "}") }

  private static func encloses(_ line: String, _ opening: String, _ closing: String) -> Bool {
    enclosed(in: line, opening, closing) != nil
  }

  static func enclosed(in line: String, _ opening: String, _ closing: String) -> String? {
    guard let start = line.firstRange(of: opening)?.upperBound,
      let end = line[start...].firstRange(of: closing)?.lowerBound
    else { return nil }
    return String(line[start..<end])
  }
}
