/// Recognises the placeholders of Jinja, Helm, ERB and shell templates.
enum TemplateMarker {
  static let problem =
    "found a template placeholder; pass the rendered file, as it is on a RabbitMQ node"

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
    guard let start = line.firstRange(of: opening) else { return false }
    return line[start.upperBound...].firstRange(of: closing) != nil
  }
}
