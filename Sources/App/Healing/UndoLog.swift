package import CanonicalJSON
package import Environment
import Harness
package import Hosts
package import Store
import Systems

/// The undo journal of a run as `undo.jsonl`: one JSON object a line, fsynced before `add` returns.
package final class UndoLog: UndoJournal {
  private let file: JournalFile

  /// A log that appends to `file`.
  package init(_ file: JournalFile) {
    self.file = file
  }

  /// Appends an undo and waits until it is on disk.
  package func add(_ undo: Undo) throws(SystemFailure) {
    do {
      try file.append(undo.json.text())
    } catch {
      throw SystemFailure(
        .failed, "could not write the undo journal, so nothing was changed: \(error)")
    }
  }
}

extension Undo {
  /// The newest version of a line, which adds `attached-cluster`. Other lines stay at 1, as is a
  /// line without a version.
  package static let formatVersion = 2

  /// The undo as a line of `undo.jsonl`.
  var json: JSONValue {
    switch self {
    case .endMarked(let token, _): line("end-marked", ["token": .string(token)])
    case .continueProcess(let process, let what): line("continue-process", process, what)
    case .endProcess(let process, let what): line("end-process", process, what)
    case .healRelay(let socket, _): line("heal-relay", ["socket": .string(socket)])
    case .endRelay(let socket, _): line("end-relay", ["socket": .string(socket)])
    case .removeFilter(let table, _): line("remove-filter", ["table": .string(table)])
    case .removeDisorder: line("remove-disorder", [:])
    case .unmount(let path, _): line("unmount", ["path": .string(path)])
    case .cluster(let undo):
      [
        "version": 2, "undo": "attached-cluster", "token": .string(undo.token),
        "cluster": .string(undo.cluster),
        "action": .string(undo.action.rawValue), "target": .string(undo.target),
        "stage": .string(undo.stage.rawValue),
      ]
    }
  }

  /// Reads a line of `undo.jsonl`; one of a later version is refused, for it may mean more.
  package init(parsing line: String, path: String) throws(JSONError) {
    let reader = try JSONReader(JSONValue(parsing: line), path: path)
    try Self.checkVersion(reader)
    let host = try reader.optional("host")?.string() ?? HostName.controller
    switch try reader.string("undo") {
    case "end-marked": self = try .endMarked(token: reader.string("token"), host: host)
    case "continue-process":
      self = try .continueProcess(Self.process(reader, host), what: reader.string("what"))
    case "end-process":
      self = try .endProcess(Self.process(reader, host), what: reader.string("what"))
    case "heal-relay": self = try .healRelay(socket: reader.string("socket"), host: host)
    case "end-relay": self = try .endRelay(socket: reader.string("socket"), host: host)
    case "remove-filter": self = try .removeFilter(table: Self.table(reader), host: host)
    case "remove-disorder": self = .removeDisorder(host: host)
    case "unmount": self = try .unmount(path: reader.string("path"), host: host)
    case "attached-cluster":
      self = try .cluster(
        ClusterUndo(
          token: Self.runID(reader), cluster: reader.string("cluster"),
          action: reader.choice("action"),
          target: reader.string("target"), stage: reader.choice("stage")))
    default:
      throw try reader.member("undo")
        .mismatch(
          expected:
            "end-marked, continue-process, end-process, heal-relay, end-relay, remove-filter, "
            + "remove-disorder, unmount or attached-cluster")
    }
  }

  /// Queues whose names end with it are deleted.
  private static func runID(_ reader: JSONReader) throws(JSONError) -> String {
    let token = try reader.string("token")
    let parts = token.fields(separatedBy: "-")
    if PacketFilter.isTable(token), parts.count == 3, parts[0] == "stoat", Int64(parts[1]) != nil {
      return token
    }
    throw try reader.member("token").mismatch(expected: "a run ID")
  }

  /// The name of a table, which is told to a shell.
  private static func table(_ reader: JSONReader) throws(JSONError) -> String {
    let name = try reader.string("table")
    if PacketFilter.isTable(name) { return name }
    throw try reader.member("table").mismatch(expected: "the name of a run's nftables table")
  }

  private static func checkVersion(_ reader: JSONReader) throws(JSONError) {
    guard let version = try reader.optional("version") else { return }
    guard try version.integer(in: 1...Int.max) <= formatVersion else {
      throw version.mismatch(
        expected: "at most \(formatVersion), the newest version that this Stoat reads: use the "
          + "Stoat that wrote the journal")
    }
  }

  private func line(_ undo: String, _ rest: KeyValuePairs<String, JSONValue>) -> JSONValue {
    var members = [
      JSONMember("version", 1), JSONMember("undo", .string(undo)),
      JSONMember("host", .string(host)),
    ]
    for (name, value) in rest { members.append(JSONMember(name, value)) }
    return .object(members)
  }

  private func line(_ undo: String, _ process: ProcessIdentity, _ what: String) -> JSONValue {
    line(
      undo,
      [
        "what": .string(what), "pid": .integer(Int64(process.pid)),
        "start_ticks": .integer(Int64(clamping: process.startTicks)),
        "boot_id": .string(process.bootID),
      ])
  }

  private static func process(
    _ reader: JSONReader, _ host: String
  ) throws(JSONError) -> ProcessIdentity {
    try ProcessIdentity(
      pid: reader.integer("pid", in: 1...Int32.max),
      startTicks: UInt64(reader.integer("start_ticks", in: 0...Int64.max)),
      bootID: reader.string("boot_id"), host: host)
  }
}
