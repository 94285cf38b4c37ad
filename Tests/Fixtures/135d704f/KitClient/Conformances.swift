import StoatKit

// These types implement only what the release required, so a new requirement without a default
// breaks the build.

/// One publisher per queue on the first node; each publishes `messages` messages.
public struct CountedWorkload: Workload {
  /// The name on the command line.
  public static let name: String = "counted"
  /// The help text.
  public static let summary: String = "publish a fixed number of messages"
  /// The parameters and their defaults.
  public static let parameters: [WorkloadParameter] = [
    WorkloadParameter("messages", 3, in: 0...100, "messages per publisher")
  ]

  private let seed: UInt64
  private let messages: Int

  /// Creates the workload for one run.
  public init(seed: UInt64, parameters: WorkloadSettings) {
    self.seed = seed
    messages = Int(parameters["messages"])
  }

  /// Returns the publishers.
  public func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    var roster = ClientRoster()
    for queue in queues {
      roster.add(1, .publisher, on: nodes[0], of: queue.id) { client in
        let publishes = Publishes(seed: seed, client: client.rawValue, bytes: 64...64)
        return .publish(Forwarding(base: Limited(publishes, count: messages)))
      }
    }
    return roster.clients
  }
}

/// Reports each nacked publish as a violation.
public struct NackChecker: Checker {
  /// The name after `--checker`.
  public static let name: String = "no-nacks"
  /// The guarantees that it checks.
  public static let guarantees: [Guarantee] = [
    Guarantee(
      "no-nacks", promise: "no publish is nacked", violation: "# publish was nacked.",
      violations: "# publishes were nacked.")
  ]

  private let queue: QueueID
  private var vacuity: VacuityGuard
  private var nacks: ViolationLog
  private var confirmed = 0

  /// Creates the checker for a history with one queue.
  public init(header: HistoryHeader, criteria: Criteria) {
    queue = header.queues[0].id
    vacuity = VacuityGuard(criteria: criteria)
    nacks = ViolationLog(limit: criteria.witnessLimit)
  }

  /// Counts confirms and nacks.
  public mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    vacuity.observe(event.event)
    switch event.event {
    case .completed(_, .ok(.confirmed)): confirmed += 1
    case .completed(let operation, .info(.nacked)):
      nacks.add(Witness(message: nil, from: event.at, to: event.at, text: "\(operation): nack"))
    default: break
    }
  }

  /// Returns the finding for the queue.
  public mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    let finding = vacuity.finding(
      Self.guarantees[0], of: queue, nacks, confirmed: confirmed,
      exercises: [Exercise(.confirmedMessages, confirmed)], doubt: nil)
    return CheckerReport(findings: [finding], measures: [])
  }
}

struct Forwarding<Base: Generator>: Generator {
  var base: Base

  mutating func next(in situation: Situation) -> Step { base.next(in: situation) }
}

struct TicketID: DenseIdentifier {
  let rawValue: UInt32

  init(_ rawValue: UInt32) { self.rawValue = rawValue }
}

/// Stands for an argument of an explicit type. The functions that call it are compiled, never run.
func some<Value>(_: Value.Type) -> Value { preconditionFailure("this code is never run") }
