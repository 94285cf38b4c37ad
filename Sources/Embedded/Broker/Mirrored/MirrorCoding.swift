import AMQP
import Mirroring

/// A status is the `state` record of its queue's journal group, beside the queue's messages.
extension MirrorStatus {
  /// Distinguishes the record from a Raft vote, whose tag is a term.
  static let journalTag = UInt64.max
  private static let storedVersion: UInt8 = 1

  var stored: [UInt8] {
    var writer = WireWriter()
    writer.octet(Self.storedVersion)
    writer.mirrorStatus(self)
    return writer.take()
  }

  /// Nil if the record is damaged or of another version.
  init?(stored bytes: [UInt8]) {
    var reader = WireReader(bytes)
    guard (try? reader.octet()) == Self.storedVersion, let status = try? reader.mirrorStatus(),
      reader.remaining == 0
    else { return nil }
    self = status
  }
}

extension WireWriter {
  mutating func mirrorMessage(_ message: MirrorMessage, of queue: UInt32) {
    long(queue)
    switch message {
    case .status(let status):
      octet(0)
      mirrorStatus(status)
    case .admit(let view, let position, let depth, let handled):
      octet(1)
      mirrorView(view)
      longLong(position)
      long(UInt32(clamping: depth))
      list(handled) { $0.publishID($1) }
    case .leave: octet(2)
    case .multicast(let instructions, let stable):
      octet(3)
      segment(instructions)
      longLong(stable)
    case .received(let position):
      octet(4)
      longLong(position)
    case .synchronised(let version):
      octet(5)
      longLong(version)
    case .syncBatch(let number, let messages, let isLast):
      octet(6)
      longLong(number)
      list(messages) { $0.mirroredMessage($1) }
      flag(isLast)
    case .syncAck(let number):
      octet(7)
      longLong(number)
    case .syncCancel: octet(8)
    case .flush(let flush):
      octet(9)
      mirrorView(flush.view)
      segment(flush.log)
      flag(flush.isSynchronised)
    case .abstain: octet(10)
    case .exclude: octet(11)
    case .takeover(let view, let instructions):
      octet(12)
      mirrorView(view)
      segment(instructions)
    case .request(.sync): octet(13)
    case .request(.cancelSync): octet(14)
    case .request(.transfer(let node)):
      octet(15)
      long(node)
    case .declined(let id):
      octet(16)
      publishID(id)
    }
  }

  fileprivate mutating func mirrorStatus(_ status: MirrorStatus) {
    octet(status.role.rawValue)
    mirrorView(status.view)
    flag(status.isRunning)
  }

  private mutating func mirrorView(_ view: MirrorView) {
    longLong(view.epoch)
    longLong(view.version)
    long(view.master)
    list(view.mirrors) { $0.long($1) }
    list(view.synchronised) { $0.long($1) }
  }

  private mutating func publishID(_ id: PublishID) {
    session(id.session)
    longLong(id.number)
  }

  private mutating func mirroredMessage(_ message: MirroredMessage) {
    longLong(message.number)
    longLong(UInt64(bitPattern: message.expiry))
    flag(message.isPersistent)
    longString(message.payload)
  }

  private mutating func segment(_ segment: MulticastSegment) {
    longLong(segment.start)
    list(segment.instructions) { $0.instruction($1) }
  }

  private mutating func instruction(_ instruction: MirrorInstruction) {
    switch instruction {
    case .publish(let id, let message):
      octet(0)
      publishID(id)
      mirroredMessage(message)
    case .reject(let id):
      octet(1)
      publishID(id)
    case .remove(let numbers):
      octet(2)
      range(numbers)
    case .retain(let ranges):
      octet(3)
      list(ranges) { $0.range($1) }
    case .closeChannel(let channel, let node):
      octet(4)
      longLong(channel)
      long(node)
    }
  }
}

extension WireReader {
  mutating func mirrorMessage() throws(WireError) -> MirrorMessage {
    switch try octet() {
    case 0: return .status(try mirrorStatus())
    case 1:
      return try .admit(
        mirrorView(), position: longLong(), depth: Int(long()),
        handled: list { (reader) throws(WireError) in try reader.publishID() })
    case 2: return .leave
    case 3: return try .multicast(segment(), stable: longLong())
    case 4: return .received(position: try longLong())
    case 5: return .synchronised(version: try longLong())
    case 6:
      let number = try longLong()
      let messages = try list { (reader) throws(WireError) in try reader.mirroredMessage() }
      return .syncBatch(number, messages, isLast: try flag())
    case 7: return .syncAck(try longLong())
    case 8: return .syncCancel
    case 9:
      return try .flush(MirrorFlush(view: mirrorView(), log: segment(), isSynchronised: flag()))
    case 10: return .abstain
    case 11: return .exclude
    case 12: return try .takeover(mirrorView(), segment())
    case 13: return .request(.sync)
    case 14: return .request(.cancelSync)
    case 15: return .request(.transfer(to: try long()))
    case 16: return .declined(try publishID())
    case let kind: throw .unknownFieldType(kind)
    }
  }

  fileprivate mutating func mirrorStatus() throws(WireError) -> MirrorStatus {
    guard let role = MirrorRole(rawValue: try octet()) else { throw .truncated }
    return try MirrorStatus(role: role, view: mirrorView(), isRunning: flag())
  }

  private mutating func mirrorView() throws(WireError) -> MirrorView {
    var view = MirrorView()
    view.epoch = try longLong()
    view.version = try longLong()
    view.master = try long()
    view.mirrors = try longs()
    view.synchronised = try longs()
    return view
  }

  private mutating func publishID() throws(WireError) -> PublishID {
    try PublishID(session(), number: longLong())
  }

  private mutating func mirroredMessage() throws(WireError) -> MirroredMessage {
    try MirroredMessage(
      number: longLong(), expiry: Int64(bitPattern: longLong()), isPersistent: flag(),
      payload: longString())
  }

  private mutating func segment() throws(WireError) -> MulticastSegment {
    let start = try longLong()
    let instructions = try list { (reader) throws(WireError) in try reader.instruction() }
    return MulticastSegment(start: start, instructions: instructions)
  }

  private mutating func instruction() throws(WireError) -> MirrorInstruction {
    switch try octet() {
    case 0: return try .publish(publishID(), mirroredMessage())
    case 1: return .reject(try publishID())
    case 2: return .remove(try range())
    case 3: return try .retain(list { (reader) throws(WireError) in try reader.range() })
    case 4: return try .closeChannel(longLong(), node: long())
    case let kind: throw .unknownFieldType(kind)
    }
  }
}
