import Configurations
import Environment
import Harness

/// Queues of one virtual host that move together. Each stands before the targets of its dead
/// letters, unless they form a cycle.
struct QueueBatch {
  typealias Queue = MigrationTopology.Queue

  /// More would pause more consumers at once, and for longer.
  private static let preferredSize = 50

  let queues: [Queue]

  var vhost: String { queues[0].vhost }
  /// The arguments of a command.
  var words: [String] { [vhost] + queues.map(\.name) }

  /// The batches in which the movable queues are converted.
  ///
  /// A dead letter that passes an exchange follows the bindings to a holding queue. One that is
  /// sent by name does not, so its source is emptied with its target, even if it stays as it is.
  static func conversions(in topology: MigrationTopology) -> [QueueBatch] {
    let durable = topology.queues.filter { !$0.isTemporary && $0.type != .stream }
    return durable.grouped(by: \.vhost).flatMap { local in
      var batches: [[Queue]] = []
      for component in components(of: local) {
        if let last = batches.indices.last, batches[last].count + component.count <= preferredSize {
          batches[last] += component
        } else {
          batches.append(component)
        }
      }
      return batches.map { QueueBatch(queues: sourcesFirst($0)) }
    }
  }

  /// One batch per virtual host.
  static func perVhost(_ queues: [Queue]) -> [QueueBatch] {
    queues.grouped(by: \.vhost).map { QueueBatch(queues: sourcesFirst($0)) }
  }

  /// The movable queues, joined by the queues that dead-letter to them by name.
  private static func components(of queues: [Queue]) -> [[Queue]] {
    let senders = queues.filter { $0.settings["dead-letter-exchange"] == .string("") }
    // Without a routing key of its own, a dead letter may go to any queue.
    if senders.contains(where: { $0.settings["dead-letter-routing-key"] == nil }) {
      let labels = Set(senders.map(\.label))
      let all = queues.filter { $0.moves || labels.contains($0.label) }
      return all.contains(where: \.moves) ? [all] : []
    }
    let byLabel = Dictionary(queues.map { ($0.label, $0) }) { first, _ in first }
    var neighbours: [String: [String]] = [:]
    for sender in senders {
      for target in sender.deadLetterTargets {
        neighbours[target, default: []].append(sender.label)
        neighbours[sender.label, default: []].append(target)
      }
    }
    var seen: Set<String> = []
    return queues.filter(\.moves).compactMap { start in
      var (pending, component) = ([start.label], [Queue]())
      while let label = pending.popLast() {
        guard let queue = byLabel[label], seen.insert(label).inserted else { continue }
        component.append(queue)
        pending += neighbours[label] ?? []
      }
      return component.isEmpty ? nil : component
    }
  }

  /// Only expiry and length limits dead-letter while the consumers are stopped.
  private static func sourcesFirst(_ queues: [Queue]) -> [Queue] {
    var sources: [String: [Int]] = [:]
    for (index, queue) in queues.enumerated() where queue.expiresIntoQueue || queue.hasLengthLimit {
      for target in queue.deadLetterTargets { sources[target, default: []].append(index) }
    }
    var (seen, ordered) = (Set<Int>(), [Queue]())
    var pending = queues.indices.reversed().map { (index: $0, hasSources: false) }
    while let (index, hasSources) = pending.popLast() {
      if hasSources {
        ordered.append(queues[index])
      } else if seen.insert(index).inserted {
        pending += [(index, true)] + (sources[queues[index].label] ?? []).map { ($0, false) }
      }
    }
    return ordered
  }

  /// Whether a shovel's end may be one of these queues, whatever host it names.
  func mayContain(_ end: MigrationLink.End?) -> Bool {
    guard let end, end.namedVhost == vhost else { return false }
    if let queue = end.queue { return queues.contains { $0.name == queue } }
    // Such a shovel publishes with each message's own exchange or key, which may name a queue.
    return end.vhost != nil && (end.exchange ?? "").isEmpty
  }
}

extension [MigrationLink] {
  /// The arguments of `save_parameters` and `clear_parameters`.
  var words: [String] { flatMap { [$0.kind.rawValue, $0.vhost, $0.name] } }
}
