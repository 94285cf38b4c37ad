import Judging
import Operations

extension RunResult {
  /// What a title calls the queues: `Plain and quorum queues`, `10 plain and 10 quorum queues`.
  var queuesInTitle: String {
    if queues.isEmpty { return "No queues" }
    let isCounted = queues.count > kinds.count
    let words = kinds.map { kind in
      (isCounted ? "\(Readable.count(queues(of: kind).count)) " : "") + kind.rawValue
    }
    return Readable.sentence(Readable.list(words)) + " queues"
  }

  /// `text` with a capital first letter, unless it begins with the name of a queue, which has to
  /// stay what the broker knows.
  func sentence(_ text: String) -> String {
    let beginsWithName = queues.contains { queue in
      text.hasPrefix(Readable.printable(queue.description.name))
        && label(of: queue) != queue.kind.rawValue
    }
    return beginsWithName ? text : Readable.sentence(text)
  }
}
