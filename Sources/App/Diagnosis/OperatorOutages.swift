import Environment
import Harness
import Judging
import Operations

/// The periods in which an operator's action left a quorum queue without a leader or a member.
enum OperatorOutages {
  /// Allows for errors in flight, and for the clock of a log.
  private static let aftermath = Duration.seconds(2)
  /// The members of a deleted queue may wait so long for each other, and fail their callers then.
  private static let termination = Duration.seconds(5)
  /// Ra saves a new member's name after half a second, and later on a busy node.
  private static let saveDelay = Duration.seconds(1)

  /// From each delete of a queue until shortly after its answer.
  static func deletes(of queue: QueueID, in events: [TimedEvent]) -> [ClosedRange<Instant>] {
    var periods: [ClosedRange<Instant>] = []
    var start: Instant?
    for step in steps(.delete, of: queue, in: events) {
      if step.stage == .invoke {
        start = step.at
      } else if let start {
        periods.append(start...max(step.at, start + termination) + aftermath)
      }
    }
    return periods
  }

  /// The end of each declaration that got no answer. One that finds no majority deletes its queue.
  static func rollbacks(of queue: QueueID, in events: [TimedEvent]) -> [ClosedRange<Instant>] {
    steps(.declare, of: queue, in: events).filter { $0.stage == .info }.map {
      $0.at.earlier(by: aftermath)...$0.at + aftermath
    }
  }

  /// From a node's start of a missing member until the queue's next election, if it had none since
  /// a declaration without an answer. `log` has the queue's lines.
  static func interruptedDeclares(
    of queue: QueueID, in events: [TimedEvent], log: [(at: Instant, line: String)]
  ) -> [ClosedRange<Instant>] {
    var invokedAt = Instant.never
    return steps(.declare, of: queue, in: events).compactMap { step in
      if step.stage == .invoke { invokedAt = step.at }
      guard step.stage == .info else { return nil }
      let later = log.drop { $0.at < invokedAt }
      let election = later.first { $0.line.contains("-> leader in term") }?.at ?? .never
      guard let start = later.first(where: { $0.line.contains("was not found on this node") }),
        start.at < election
      else { return nil }
      return start.at...election
    }
  }

  /// From each declaration that a kill followed at once, if most members were then started as new
  /// ones, until the next declaration. `log` has the queue's lines.
  static func unsavedDeclares(
    of queue: QueueID, members: Int, in events: [TimedEvent], kills: FaultEffects,
    log: [BugEvidence.LogLine]
  ) -> [Range<Instant>] {
    let declared = steps(.declare, of: queue, in: events).filter { $0.stage == .ok }.map(\.at)
    let restarts = log.filter { $0.line.contains("was not found on this node") }
    return zip(declared, declared.dropFirst() + [.never]).map { $0..<$1 }.filter { life in
      let nodes = Set(restarts.filter { life.contains($0.at) }.map(\.node))
      return nodes.count * 2 > members
        && kills.incidents.contains {
          (life.lowerBound...life.lowerBound + saveDelay).contains($0.from)
        }
    }
  }

  /// Whether Ra's last start of a queue left out a member.
  static func startedIncompletely(_ name: String, log: [String]) -> Bool {
    log.last { $0.contains("started cluster '%2F_\(name)'") }?.contains("failed to start: [{")
      == true
  }

  /// Whether all failures lie between the start of a node's maintenance and the end of its next
  /// boot, and one of them follows the end of the maintenance. `log` is that node's.
  static func outlastMaintenance(_ failures: [Instant], log: [(at: Instant, line: String)]) -> Bool
  {
    var outages: [(drained: Instant, revived: Instant?, booted: Instant?)] = []
    for (at, line) in log {
      let open = outages.indices.last.flatMap { outages[$0].booted == nil ? $0 : nil }
      if let open {
        if line.contains("being revived from maintenance"), outages[open].revived == nil {
          outages[open].revived = at
        }
        if line.contains("Server startup complete") { outages[open].booted = at }
      } else if line.contains("being put into maintenance") {
        outages.append((at, nil, nil))
      }
    }
    func isDown(at failure: Instant, isRevived: Bool) -> Bool {
      outages.contains { drained, revived, booted in
        let start = isRevived ? revived : drained.earlier(by: aftermath)
        return start.map { $0 <= failure } == true
          && booted.map { failure <= $0 + aftermath } != false
      }
    }
    return failures.allSatisfy { isDown(at: $0, isRevived: false) }
      && failures.contains { isDown(at: $0, isRevived: true) }
  }

  private static func steps(_ action: OperatorAction, of queue: QueueID, in events: [TimedEvent])
    -> [(stage: ChurnOperation.Stage, at: Instant)]
  {
    events.compactMap { timed in
      guard case .broker(let seen) = timed.event, seen.queue == queue,
        case .churn(let operation)? = seen.evidence, operation.byOperator?.action == action
      else { return nil }
      return (operation.stage, timed.at)
    }
  }
}
