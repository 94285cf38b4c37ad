import AMQP
import AMQPServer

/// An entry of the catalogue's log:
///
///     format 1: id (8) | command
///     format 2: id (8) | 9 (1) | oldest pending id (8) | command
extension CatalogueEntry {
  /// No command begins with it.
  private static let secondFormat: UInt8 = 9

  var bytes: [UInt8] {
    var writer = WireWriter()
    writer.longLong(id)
    if let oldestPending {
      writer.octet(Self.secondFormat)
      writer.longLong(oldestPending)
    }
    writer.catalogueCommand(command)
    return writer.take()
  }

  init(_ bytes: [UInt8]) throws(WireError) {
    var reader = WireReader(bytes)
    let id = try reader.longLong()
    var oldestPending: UInt64?
    var ahead = reader
    if try ahead.octet() == Self.secondFormat {
      oldestPending = try ahead.longLong()
      reader = ahead
    }
    let command = try reader.catalogueCommand()
    try reader.finish()
    self.init(id: id, oldestPending: oldestPending, command: command)
  }
}

extension AppliedChanges {
  /// The version of the catalogue snapshots that end with this table.
  fileprivate static let snapshotVersion: UInt8 = 2
}

extension WireWriter {
  mutating func appliedChanges(_ changes: AppliedChanges) {
    octet(AppliedChanges.snapshotVersion)
    flag(changes.isEnforced)
    list(changes.sessions) { writer, session in
      writer.longLong(session.life)
      writer.longLong(session.oldestPending)
      writer.list(session.results) { writer, result in
        writer.longLong(result.id)
        writer.catalogueAnswer(result.answer)
      }
    }
  }

  private mutating func catalogueAnswer(_ answer: CatalogueAnswer) {
    switch answer {
    case .done: octet(0)
    case .queue(let id):
      octet(1)
      long(id)
    case .refused(let refusal):
      octet(2)
      short(refusal.replyCode)
      text(refusal.words)
    }
  }
}

extension WireReader {
  mutating func appliedChanges() throws(WireError) -> AppliedChanges {
    let version = try octet()
    guard version == AppliedChanges.snapshotVersion else { throw .unknownFieldType(version) }
    var changes = AppliedChanges()
    changes.isEnforced = try flag()
    changes.sessions = try list { (reader) throws(WireError) in try reader.changeSession() }
    return changes
  }

  private mutating func changeSession() throws(WireError) -> AppliedChanges.Session {
    try AppliedChanges.Session(
      life: longLong(), oldestPending: longLong(),
      results: list { (reader) throws(WireError) in try reader.changeResult() })
  }

  private mutating func changeResult() throws(WireError) -> (id: UInt64, answer: CatalogueAnswer) {
    let id = try longLong()
    switch try octet() {
    case 0: return (id, .done)
    case 1: return (id, .queue(try long()))
    case 2: return try (id, .refused(Refusal(short(), text())))
    case let kind: throw .unknownFieldType(kind)
    }
  }
}
