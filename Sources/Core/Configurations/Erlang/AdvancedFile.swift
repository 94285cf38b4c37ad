import Environment
import Harness
import YAMLDocuments

/// One key of one application in advanced.config.
struct AdvancedEntry: Sendable {
  var application: String
  var key: String
  var value: ErlangTerm
  var file: String
  var line: Int

  /// `application.key`. A quoted atom could hold anything, so it is not shown.
  var name: String {
    [application, key].map { ErlangTerm.isBareAtom($0) ? $0 : "(quoted)" }.joined(separator: ".")
  }

  var setting: AdvancedSetting {
    AdvancedSetting(
      application: application, key: key, term: value.text, origin: SettingOrigin("\(file):\(line)")
    )
  }

  func error(_ problem: String) -> DocumentError {
    DocumentError(file: file, line: line, path: name, problem: problem)
  }
}

/// A parsed advanced.config or classic rabbitmq.config: `[{application, [{key, Value}]}].`
struct AdvancedFile: Sendable {
  /// The settings in the order of the file, with duplicates.
  private(set) var entries: [AdvancedEntry] = []
  /// Whether it names further files, as a classic rabbitmq.config may.
  private(set) var hasIncludes = false

  /// Whether `file` starts like a list of applications.
  static func recognizes(_ file: NamedText) -> Bool {
    var scanner = ErlangScanner(file)
    return scanner.accept("[") && (scanner.accept("{") || scanner.accept("]"))
  }

  init(_ file: NamedText) throws(DocumentError) {
    var parser = ErlangParser(file)
    if parser.scanner.peek() == nil { return }
    guard parser.scanner.accept("[") else {
      let isConf = (try? ConfFile(file))?.lines.isEmpty == false
      throw parser.scanner.error(
        isConf
          ? "found `key = value` lines instead of Erlang terms; pass this file with --rabbitmq-conf"
          : "expected `[` to start the list of applications")
    }
    var isFirst = true
    while try parser.hasElement(before: "]", isFirst: isFirst) {
      isFirst = false
      if try parser.scanner.string() != nil {
        hasIncludes = true
      } else {
        entries += try Self.application(from: &parser, file: file.name)
      }
    }
    try parser.scanner.expect(".", "after the list of applications")
    try parser.expectEnd()
  }

  private static func application(
    from parser: inout ErlangParser, file: String
  ) throws(DocumentError) -> [AdvancedEntry] {
    guard parser.scanner.accept("{"), let name = try parser.scanner.atom(),
      parser.scanner.accept(","), parser.scanner.accept("[")
    else { throw parser.scanner.error("expected `{application, [settings]}`") }
    var found: [AdvancedEntry] = []
    while try parser.hasElement(before: "]", isFirst: found.isEmpty) {
      _ = parser.scanner.peek()
      let line = parser.scanner.line
      guard let property = try parser.term().property else {
        throw parser.scanner.error("expected `{key, Value}` with an atom as the key")
      }
      found.append(
        AdvancedEntry(
          application: name, key: property.key, value: property.value, file: file, line: line))
    }
    try parser.scanner.expect("}", "after the settings of an application")
    return found
  }
}
