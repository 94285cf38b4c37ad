import Broker
import Environment
import Testing

/// A plain queue whose records go to a journal, where everything is durable at once.
struct PlainBench {
  private(set) var queue: PlainQueue
  private(set) var journal = JournalBench(segmentSize: 2000)
  var now = Instant.zero
  private let settings: PlainSettings
  private var published: UInt64 = 0
  private var got: UInt64 = 100

  init(single: Bool = false, _ limits: QueueLimits = QueueLimits()) {
    var settings = PlainSettings(group: 4)
    settings.hasSingleActiveConsumer = single
    self.settings = settings
    queue = PlainQueue(settings: settings, limits: limits)
  }

  /// What follows from a command at the present time.
  @discardableResult
  mutating func perform(_ command: PlainCommand) -> PlainOutput {
    var output = PlainOutput()
    queue.apply(command, at: now, into: &output)
    journal.write(output.records)
    return output
  }

  @discardableResult
  mutating func publish(_ byte: UInt8, isPersistent: Bool = true) -> PlainOutput {
    published += 1
    return perform(
      .publish(
        QuorumBench.alice, sequence: published, payload: [byte], isPersistent: isPersistent,
        timeToLive: nil))
  }

  /// The bytes of all that waits, which is settled.
  mutating func drain() -> [UInt8] {
    var bytes: [UInt8] = []
    while queue.readyCount > 0 {
      got += 1
      let id = SessionID(node: 9, number: got).consumer(1)
      guard case .got(_, let delivery?, _) = perform(.get(id)).effects.last else { break }
      bytes += delivery.message.payload
      perform(.settle(id, 1...1))
    }
    return bytes
  }

  /// The node's process ends at once, and another begins.
  mutating func restart() throws {
    let found = try journal.disk.recover().groups.first ?? RecoveredGroup(group: settings.group)
    queue = PlainQueue(settings: settings, limits: queue.limits, recovered: found)
  }
}
