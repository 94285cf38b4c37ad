import Environment
import Glibc
import Harness
import Hosts
import Judging
import Operations
import Scenarios
import TestNeeds
import Testing
import Workloads

@testable import Execution
@testable import Planning

@Suite(.needs(.time)) struct SimulatedBehaviourTests {
  /// What the embedded broker lacks in the simulator, by parameter.
  private static let unsupported = [
    "message-priorities", "no-delivery-limit", "consumer-timeout-ns", "limits-by-policy",
    "limits-by-operator-policy", "policy-changes-ns",
  ]
  /// Their signs need a fault.
  private static let needingFaults = ["resends", "failover"]

  /// `scripts/soak/generated` sets these.
  private static let first = setting("STOAT_GENERATED_FIRST") ?? 1
  private static let count = setting("STOAT_GENERATED_PLANS") ?? 6

  /// In 3256, the first answer on a new channel is a return. In 4545, a channel collects the
  /// deliveries of eight subscriptions during a partition, and then closes.
  private static let rare: [UInt64] = [3256, 4545]

  private static func setting(_ name: String) -> UInt64? {
    getenv(name).flatMap { UInt64(String(cString: $0)) }
  }

  private static func simulate(_ plan: TestPlan) throws -> JudgedSimulation {
    try JudgedSimulation(RunSpec(plan: plan, system: SystemSpec(.simulated)).adaptedToSimulator)
  }

  @Test(arguments: Behaviour.all.filter { !unsupported.contains($0.parameter.name) }.map(\.name))
  func aBehaviourOccursAndIsValid(name: String) async throws {
    let behaviour = try #require(Behaviour.all.first { $0.name == name })
    var options = PlanOptions()
    (options.kinds, options.load) = ([.quorum], .seconds(24))
    options.use(CombinedWorkload.self)
    let supplier = Behaviour.all.first { behaviour.need.map($0.traits.contains) == true }
    for needed in [behaviour] + (supplier.map { [$0] } ?? []) { options.set(needed.example) }
    let plan = options.plan()
    let queues = try await onOwnThread { try Self.simulate(plan).judged.run.queues }
    #expect(queues.allSatisfy { $0.verdict == .valid })
    let occurrences = queues[0].measures.first { $0.key == .occurrences(ofBehaviour: name) }?.value
    #expect(occurrences != nil && (occurrences != .count(0) || Self.needingFaults.contains(name)))
  }

  /// The truth is the edit itself: a message that was owed and acked is erased from a calm run.
  /// Only a delete could have removed it without a trace.
  @Test(arguments: 1...12 as ClosedRange<UInt64>)
  func anErasedMessageIsMissedUnderAnyBehaviours(seed: UInt64) async throws {
    var options = PlanOptions()
    (options.kinds, options.load, options.seed) = ([.quorum], .seconds(16), seed)
    options.use(GeneratedWorkload.self)
    options.unsupportedBehaviours = Self.unsupported + ["redeclares-ns"]
    let plan = options.plan()
    let passes = try await onOwnThread {
      let history = try Self.simulate(plan).history
      let victims = history.owedAndAcked(mayReject: plan.queues[0].dropPolicy.rejectsPublishes)
      try #require(!victims.isEmpty)
      return try victims.filter { message in
        try HistoryJudge.judge(history.erasingDeliveries(of: message), plan: plan).run.queues
          .allSatisfy { $0.verdict == .valid }
      }
    }
    #expect(passes == [], "\(plan.queues[0].usage?.behaviours.map(\.name) ?? [])")
  }

  @Test func generatedPlansRaiseNoFalseAlarm() async throws {
    var (total, unknown) = (0, 0)
    for seed in Array(Self.first..<Self.first + Self.count) + (Self.count < 100 ? Self.rare : []) {
      var options = try PlanOptions(#require(ScenarioLibrary.named("generated")))
      options.kinds = [.quorum, seed % 2 == 0 ? .mirrored : .plain]
      (options.seed, options.queuesOfKind) = (seed, 1)
      options.unsupportedBehaviours = Self.unsupported
      let plan = options.plan()
      let (alarms, queues) = try await onOwnThread {
        let run = try Self.simulate(plan)
        let alarms = run.findings.findings.filter { !$0.isExpected }
        return (alarms.map { String("\(Complaint($0))".prefix(400)) }, run.judged.run.queues)
      }
      #expect(alarms == [], "seed \(seed): \(plan.queues[0].usage?.behaviours.map(\.name) ?? [])")
      total += queues.count
      unknown += queues.count { $0.verdict == .unknown }
    }
    print("\(Self.count) generated plans: \(unknown) of \(total) queues unknown")
    if Self.count >= 100 { #expect(unknown * 20 < total) }
  }
}

extension History {
  /// The middle one of each publisher's messages that were confirmed, committed or closed in order,
  /// and then delivered once and acked by themselves.
  fileprivate func owedAndAcked(mayReject: Bool) -> [MessageID] {
    var (publishes, owed) = ([OperationID: MessageID](), [MessageID]())
    var (receipts, acks) = ([Receipt](), Set<[UInt64]>())
    for timed in events {
      switch timed.event {
      case .invoked(let call):
        if case .publish(let message) = call.action { publishes[call.operation] = message }
      case .completed(let operation, let outcome)
      where outcome == .ok(.confirmed) || outcome == .info(.closedInOrder) && !mayReject:
        owed += publishes[operation].map { [$0] } ?? []
      case .settled(let settled) where settled.kind == .ack && !settled.multiple:
        acks.insert([UInt64(settled.session.rawValue), settled.tag])
      default: receipts += timed.event.receipt.map { [$0] } ?? []
      }
    }
    let byMessage = Dictionary(grouping: receipts, by: \.message)
    let acked = owed.filter { message in
      let own = byMessage[message] ?? []
      return own.count == 1 && acks.contains([UInt64(own[0].session.rawValue), own[0].tag])
    }
    return acked.grouped(by: \.client).map { $0[$0.count / 2] }
  }

  fileprivate func erasingDeliveries(of message: MessageID) -> History {
    let receipt = events.lazy.compactMap(\.event.receipt).first { $0.message == message }
    var edited = self
    edited.events = events.compactMap { timed in
      switch timed.event {
      case .settled(let settled) where settled.session == receipt?.session:
        settled.tag == receipt?.tag ? nil : timed
      case .completed(let operation, _) where timed.event.receipt == receipt:
        TimedEvent(at: timed.at, .completed(operation, .ok(.empty)))
      default: timed.event.receipt == receipt ? nil : timed
      }
    }
    return edited
  }
}

extension Event {
  fileprivate var receipt: Receipt? {
    switch self {
    case .delivered(let delivery): delivery.receipt
    case .completed(_, .ok(.message(let receipt))): receipt
    default: nil
    }
  }
}
