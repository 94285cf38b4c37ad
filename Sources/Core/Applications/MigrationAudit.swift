package import Environment
import Harness
package import Operations

/// What the history of a rehearsal shows about its script, and the traffic during its steps.
package struct MigrationAudit: Sendable {
  /// The copy of a publish for one queue.
  package struct Message: Sendable {
    package let queue: QueueID
    package let program: Int
    package let isByName: Bool
    /// Whether its publisher held an unacked delivery.
    package let isOfConsumer: Bool
    package let publishedAt: Instant
    /// When the broker confirmed or nacked it, or when it was sent without confirms.
    package let answeredAt: Instant?
    package let isConfirmed: Bool
    /// Its acks beyond the first in each queue.
    package let duplicates: Int
    /// Whether it was delivered after a message that was published after its confirm.
    package fileprivate(set) var isReordered = false
  }

  private struct Stream: Hashable {
    let queue: QueueID
    let program: Int
    let isByName: Bool
  }

  private static let maxQueueFindings = 10

  package let record: MigrationRecord
  package private(set) var messages: [Message] = []
  /// The acks of the clients, without those of the drain.
  package private(set) var acks: [(queue: QueueID, at: Instant)] = []
  private(set) var findings: [ApplicationFinding] = []

  init(_ record: MigrationRecord, _ history: MessageTrails) {
    self.record = record
    for trail in history.trails { add(trail, of: history.program(of: trail.id.client)) }
    markReordered(history.trails)
    auditScript()
    requireTraffic(in: history)
    requireBacklog(in: history.trails)
  }

  private mutating func add(_ trail: MessageTrail, of program: Int) {
    let visits = ([trail.first] + trail.later).filter(\.isAcked)
    let isAnswered =
      trail.isConfirmed || trail.answer == .nacked || trail.facts?.awaitsConfirm == false
    messages.append(
      Message(
        queue: trail.queue, program: program, isByName: trail.facts?.isByName == true,
        isOfConsumer: trail.wasPublishedWhileHolding, publishedAt: trail.publishedAt,
        answeredAt: isAnswered ? trail.completedAt : nil,
        isConfirmed: trail.isConfirmed, duplicates: visits.reduce(0) { $0 + Int($1.acks) - 1 }))
    acks += visits.filter { !$0.isDrained }.map { ($0.queue, $0.settledAt) }
  }

  private mutating func markReordered(_ trails: [MessageTrail]) {
    let acked = trails.indices.filter { trails[$0].first.acks == 1 && !trails[$0].hasMoved }
    var latest: [Stream: Instant] = [:]
    for index in acked.sorted(by: { trails[$0].first.deliveredAt < trails[$1].first.deliveredAt }) {
      let message = messages[index]
      let stream = Stream(
        queue: message.queue, program: message.program, isByName: message.isByName)
      messages[index].isReordered = trails[index].completedAt < latest[stream] ?? .zero
      latest[stream] = max(latest[stream] ?? .zero, message.publishedAt)
    }
  }

  private mutating func note(_ kind: ApplicationFinding.Kind, _ text: String) {
    findings.append(ApplicationFinding(ofMigration: kind, text))
  }

  private mutating func auditScript() {
    for failure in record.failures {
      let subject = failure.isWayBack ? "the rollback" : "the step \(failure.lastStep)"
      note(.stepFailed, "\(subject) failed: \(failure.error ?? "")")
    }
    let wrong = record.queues.filter { $0.expected != $0.found }.map { queue in
      guard let expected = queue.expected else { return "the holding queue \(queue.name) was left" }
      let state = queue.found.map { "is a \($0) queue instead of a \(expected) queue" }
      return "the queue \(queue.name) \(state ?? "is missing")"
    }
    for text in (wrong + record.differences).prefix(Self.maxQueueFindings) {
      note(.wrongQueue, text)
    }
    if let queue = record.alteringQueues.first {
      note(.messageChanged, "the queue \(queue) delivered a message that was changed")
    }
    for program in record.separatedCallers {
      note(
        .repliesLost,
        "program \(program + 1) uses direct reply-to, and got no replies while its responders used "
          + "the other cluster; move them together")
    }
    if let client = record.unservedClients.first {
      note(.neverReconnected, "the cluster did not serve \(client) after the last step")
    }
    if let reason = record.interruption { note(.notRehearsed, reason) }
  }

  private mutating func requireTraffic(in history: MessageTrails) {
    guard let start = record.steps.first?.at,
      messages.contains(where: { $0.answeredAt ?? .zero > start })
    else { return note(.notRehearsed, "no message was published during the steps") }
    guard record.hasOwnClients else { return }
    let served = Set(messages.filter(\.isConfirmed).map(\.queue))
    guard let refused = messages.first(where: { !served.contains($0.queue) }) else { return }
    note(.notRehearsed, "no message for \(history.name(of: refused.queue)) was confirmed")
  }

  /// A script that drops the backlog would pass if programs never had one.
  private mutating func requireBacklog(in trails: [MessageTrail]) {
    let hasBacklog = record.pauses.contains { pause in
      zip(trails, messages).contains { trail, message in
        message.answeredAt.map { $0 <= pause } == true && trail.answer != .nacked
          && (!trail.wasSeen || trail.first.deliveredAt > pause)
      }
    }
    if hasBacklog || record.pauses.isEmpty { return }
    note(
      .notRehearsed,
      "no message was waiting while the consumers paused, so the script moved none; pass a "
        + "publisher as a program of its own")
  }
}

extension ApplicationFinding {
  /// One about the migration itself, which belongs to no program.
  package init(ofMigration kind: Kind, _ text: String) {
    self.init(kind: kind, program: 0, count: 1, example: text)
  }
}
