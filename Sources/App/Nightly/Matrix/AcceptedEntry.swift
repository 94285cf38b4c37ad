import Applications
import CanonicalJSON
import Environment
import Harness
import Judging
import Operations
import YAMLDocuments

/// Reads an entry of a nightly file's `accepted` list.
struct AcceptedEntry {
  /// Any other key is an option of the cell.
  static let keys = [
    "queue-type", "guarantee", "crash", "finding", "cause", "bug", "reason", "expires",
  ]
  static let guarantees =
    Guarantee.allCases.map(\.rawValue) + [FindingSignature.expectation]
    + ApplicationFinding.Kind.failingPrograms.map(\.signature)

  private(set) var finding = AcceptedFinding(reason: "")
  private(set) var options: [MatrixValue] = []

  init(_ entry: JSONReader, in document: YAMLDocument) throws {
    for (name, reader) in try MatrixValue.options(in: entry) {
      if reader.value == .null {
        if name == "reason" || name == "expires" { continue }
        // Ignoring the key would accept more findings than the entry appears to.
        throw reader.mismatch(expected: "a value; to accept any \(name), remove the key")
      }
      guard Self.keys.contains(name) else {
        options.append(try MatrixValue(name, reader, in: document))
        continue
      }
      let text = try MatrixValue.scalar(reader)
      switch name {
      case "queue-type":
        let names = QueueKind.writtenNames.map { $0.name }
        finding.queueType = QueueKind(written: try Self.choice(text, among: names, reader))
      case "guarantee": finding.guarantee = try Self.choice(text, among: Self.guarantees, reader)
      case "cause":
        let names = AcceptedFinding.Cause.allCases.map(\.rawValue)
        finding.cause = AcceptedFinding.Cause(rawValue: try Self.choice(text, among: names, reader))
      case "bug": finding.bug = try Self.choice(text, among: KnownBug.names, reader)
      case "crash": finding.crash = text
      case "finding":
        guard text.utf8.count == 8, text.allSatisfy({ $0.isASCII && $0.isHexDigit }) else {
          throw reader.mismatch(expected: "the ID of a finding: eight hexadecimal digits")
        }
        finding.finding = text.lowercased()
      case "expires":
        guard Self.isDate(text) else { throw reader.mismatch(expected: "a date as yyyy-mm-dd") }
        finding.expires = text
      default: finding.reason = text.spaceSeparatedWords.joined(separator: " ")
      }
    }
    if finding.bug != nil, finding.cause == nil { finding.cause = .knownBug }
    finding.settings = options.map { Cell.Setting($0.name, $0.shown) }
    if let problem = incompleteness {
      throw DocumentError(
        file: document.file, line: document.line(of: entry.path), path: entry.path, problem: problem
      )
    }
  }

  private var incompleteness: String? {
    if finding.reason.isEmpty {
      return "missing required key \"reason\": say why the finding is accepted"
    }
    if finding.bug != nil, finding.cause != .knownBug {
      return "an entry with \"bug\" accepts that known bug; remove \"cause\""
    }
    let named = [finding.guarantee, finding.crash, finding.finding].contains { $0 != nil }
    if named || finding.queueType != nil || !options.isEmpty || finding.cause ?? .any != .any {
      return nil
    }
    return "the entry would accept every finding; add queue-type, guarantee, crash, finding or an "
      + "option such as scenario"
  }

  private static func choice(
    _ text: String, among names: [String], _ reader: JSONReader
  ) throws -> String {
    if let name = WrittenName.find(text, among: names) { return name }
    let hint = NearestName.suggestion(for: text, among: names)
    throw reader.mismatch(expected: "one of \(names.joined(separator: ", "))\(hint)")
  }

  private static func isDate(_ text: String) -> Bool {
    let parts = text.fields(separatedBy: "-", omittingEmpty: false)
    let numbers = parts.compactMap { Int($0) }
    guard parts.map(\.utf8.count) == [4, 2, 2], numbers.count == 3, !text.contains(byte: "+"),
      (1...12).contains(numbers[1])
    else { return false }
    let year = numbers[0]
    let isLeap = year.isMultiple(of: 4) && (!year.isMultiple(of: 100) || year.isMultiple(of: 400))
    var lengths: [Int] = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
    if isLeap { lengths[1] = 29 }
    return (1...lengths[numbers[1] - 1]).contains(numbers[2])
  }
}
