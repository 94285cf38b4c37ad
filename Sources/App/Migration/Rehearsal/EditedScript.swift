import CanonicalJSON
import Configurations
import Environment
import Procedures
import Program

/// The user's own script, with the JSON files beside it that differ from the generated ones.
struct EditedScript: Sendable {
  private struct File {
    let name: String
    let bytes: [UInt8]
    let edited: JSONValue
    /// Nil for a file that only this script names.
    let generated: JSONValue?
  }

  let text: String
  private var files: [File] = []

  init(at path: String, replacing procedure: Procedure) throws {
    text = try Paths.text(of: path)
    let directory = path.cut(atLast: "/").map { $0.before + "/" } ?? ""
    let named = text.matches(of: /[A-Za-z0-9_][A-Za-z0-9_.-]*\.json\b/).map { String($0.output) }
    for name in named.uniqued() where Paths.isFile(directory + name) {
      let content = try Paths.text(of: directory + name)
      let edited: JSONValue
      do {
        edited = try Self.parse(content)
      } catch {
        throw CommandFailure(ExitStatus.corrupt, "\(directory + name): \(error)")
      }
      let generated = try Self.file(name, of: procedure)
      if edited == generated { continue }
      files.append(
        File(name: name, bytes: Array(content.utf8), edited: edited, generated: generated))
    }
  }

  private static func parse(_ text: String) throws -> JSONValue {
    try JSONValue(parsingLeniently: DecimalNumbers.marking(text) ?? text)
  }

  private static func file(_ name: String, of procedure: Procedure) throws -> JSONValue? {
    try procedure.files.first { $0.name == name }.map {
      try parse(String(decoding: $0.bytes, as: UTF8.self))
    }
  }

  var hasEditedFiles: Bool { !files.isEmpty }

  /// The labels of the queues that no sample may leave out. A script in place names each batch and
  /// its files, and an edited file may concern any queue.
  func requiredQueues(of topology: MigrationTopology, on route: Procedure.Route) throws -> Set<
    String
  > {
    let queues = topology.queues.filter { queue in
      route == .inPlace ? queue.moves : hasEditedFiles && !queue.isTemporary
    }
    guard queues.count <= TestExport.maxSample else {
      let remedy =
        route == .inPlace ? "select fewer with --queue or --group" : "rehearse a smaller export"
      throw CommandFailure.usage(
        "--script needs all \(queues.count) queues that it moves in the test cluster, which takes "
          + "at most \(TestExport.maxSample); \(remedy)")
    }
    return Set(queues.map(\.label))
  }

  var note: String {
    let list = files.isEmpty ? "" : ", with your " + files.map(\.name).abridged
    return "It ran your own script\(list), which the steps below may not describe."
  }

  /// The edited files for a procedure. That of the test cluster gets the same edits.
  func files(for procedure: Procedure) throws -> [(name: String, bytes: [UInt8])] {
    try files.map { file in
      guard let generated = file.generated, let other = try Self.file(file.name, of: procedure),
        other != generated
      else { return (file.name, file.bytes) }
      let merged = other.applying(from: generated, to: file.edited)
      return (file.name, DecimalNumbers.unmarking(merged.bytes(pretty: true)))
    }
  }
}

extension JSONValue {
  /// This value with the changes that turn `old` into `new`. A change to a queue, a policy or a
  /// binding that it lacks is left out.
  func applying(from old: JSONValue, to new: JSONValue) -> JSONValue {
    if old == new { return self }
    switch (self, old, new) {
    case (.object(let own), .object, .object(let members)):
      let kept = own.filter { old[$0.name] == nil && new[$0.name] == nil }
      let merged = members.compactMap { member -> JSONMember? in
        guard let before = old[member.name] else { return member }
        let value = self[member.name]?.applying(from: before, to: member.value)
        return value.map { JSONMember(member.name, $0) } ?? (before == member.value ? nil : member)
      }
      return .object(merged + kept)
    case (.array(let own), .array(let before), .array(let after)):
      let olds = Dictionary(before.map { ($0.identity, $0) }) { first, _ in first }
      let news = Dictionary(after.map { ($0.identity, $0) }) { first, _ in first }
      let kept = own.compactMap { entry -> JSONValue? in
        guard let old = olds[entry.identity] else { return entry }
        return news[entry.identity].map { entry.applying(from: old, to: $0) }
      }
      return .array(kept + after.filter { olds[$0.identity] == nil })
    default: return new
    }
  }

  /// What tells an entry of a definitions file from the others in its section.
  private var identity: [JSONValue?] {
    self["name"] == nil ? [self] : [self["vhost"], self["component"], self["name"]]
  }
}
