import Configurations
import CanonicalJSON
import Environment
import Procedures
import Program
import Requests

/// Turns the options that name queues into a selection.
struct QueueChoice {
  private typealias Entry = (label: String, name: String, vhost: String, group: QueueSurvey.Group)

  private(set) var selection = QueueSelection()

  /// `survey` is that of the whole export, as `stoat assess` makes it.
  init(_ input: RehearsalInput, in survey: @autoclosure () throws -> QueueSurvey?) throws {
    for pattern in input.ignoredQueues {
      if let problem = selection.ignore(pattern) {
        throw CommandFailure.usage("--ignore-queues: \(problem)")
      }
    }
    for pattern in input.retryQueues {
      if let problem = selection.addRetryQueues(pattern) {
        throw CommandFailure.usage("--retry-queues: \(problem)")
      }
    }
    guard !input.queues.isEmpty || !input.groups.isEmpty, let groups = try survey()?.groups else {
      return
    }
    let all: [Entry] = groups.flatMap { group in
      group.members.flatMap { members in
        members.queues.map {
          (InstallationItem.name(of: $0, in: members.vhost), $0, members.vhost, group)
        }
      }
    }
    var chosen = try input.queues.map { try Self.queue(named: $0, among: all) }
    for word in input.groups.flatMap(\.listItems) {
      guard let id = Int(word), groups.contains(where: { $0.id == id }) else {
        throw CommandFailure.usage(
          "--group takes 1 to \(groups.count), as stoat assess --dry-run lists them, "
            + "not \"\(word)\""
        )
      }
      chosen += all.filter { $0.group.id == id }
    }
    for entry in chosen {
      guard let blocker = entry.group.concerns.first(where: { $0.severity == .blocker }) else {
        continue
      }
      throw CommandFailure.usage("the queue \(entry.label) cannot move: \(blocker.text)")
    }
    selection.converted = Set(chosen.map(\.label))
  }

  private static func queue(named word: String, among all: [Entry]) throws -> Entry {
    if let exact = all.first(where: { $0.label == word || "\($0.name)@\($0.vhost)" == word }) {
      return exact
    }
    let found = all.filter { $0.name == word }
    if found.count == 1 { return found[0] }
    throw CommandFailure.usage(
      found.isEmpty
        ? "--queue: the export has no queue \"\(word)\""
          + NearestName.suggestion(for: word, among: all.map(\.label))
        : "--queue: several virtual hosts have \"\(word)\"; write \(found[0].label)")
  }
}

extension MigrationTopology {
  private static let retryWords = ["retry", "retries", "delay", "wait", "backoff", "defer"]

  /// Names the queues that the rehearsal consumes from, although they look like retry queues.
  var retryQueueAdvice: String? {
    let likely = queues.filter { queue in
      queue.expiresIntoQueue && !queue.isRetryQueue && !queue.isTemporary
        && Self.retryWords.contains { queue.name.lowercased().contains($0) }
    }
    if likely.isEmpty { return nil }
    let words = Self.retryWords.filter { word in
      likely.contains { $0.name.lowercased().contains(word) }
    }
    return "Stoat consumes from \(likely.map(\.label).abridged); if they are retry "
      + "queues, pass --retry-queues '(?i)\(words.joined(separator: "|"))'"
  }
}
