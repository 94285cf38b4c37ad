import Applications
import Judging
import Operations

extension RunResult {
  /// The first line of terminal reports: system, scenario, seed and duration.
  var titleLine: String {
    let own = "\(identity.systemText.trimmingPrefix("the ")) (not RabbitMQ)"
    let parts: [String] = [
      identity.disclaimer == nil ? identity.system : own,
      "scenario \(Readable.printable(schedule.name))",
      "seed \(identity.seedText)", "took \(Readable.duration(identity.duration))",
    ]
    return parts.joined(separator: " · ")
  }

  /// One column per queue type.
  var typeColumns: [DataTable.Column] { kinds.map { .figure(name(of: $0)) } }

  /// What was tested: the queues, or an application and its queue type.
  var subjectInTitle: String {
    guard let programs = judgement.application?.programs, let kind = applicationKind else {
      return queuesInTitle
    }
    let names = Readable.list(programs.map { Readable.printable($0.name) })
    return "The application (\(Readable.shortened(names, to: 60))) on \(kind.displayName) queues"
  }

  /// What a title calls the queues: `Classic and quorum queues`, `10 quorum queues`.
  var queuesInTitle: String {
    if queues.isEmpty { return "No queues" }
    let isCounted = queues.count > kinds.count
    let words = kinds.map { kind in
      (isCounted ? "\(Readable.count(queues(of: kind).count)) " : "") + name(of: kind)
    }
    return Readable.sentence(Readable.list(words)) + " queues"
  }

  /// `text` with a capital first letter, unless it begins with the name of a queue, which has to
  /// stay what the broker knows.
  func sentence(_ text: String) -> String {
    let beginsWithName = queues.contains { queue in
      text.hasPrefix(userLabel(of: queue.description) ?? Readable.printable(queue.description.name))
        && label(of: queue) != name(of: queue.kind)
    }
    return beginsWithName ? text : Readable.sentence(text)
  }
}
