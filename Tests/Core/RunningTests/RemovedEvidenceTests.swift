import Environment
import Harness
import Operations
import Scenarios
import TestNeeds
import Testing
import VirtualWorld

@testable import Planning
@testable import Judging

/// From a valid run something is taken away: what is left says less, and never that all is well.
@Suite(.needs(.time)) struct RemovedEvidenceTests {
  /// Something without which a run says nothing.
  enum Removal: String, CaseIterable {
    case traffic, deliveries, publishes, confirms, sessions, answers
    case faults, proofsOfFaults, evidenceOfFaults, phases, ends
    case drains, evidenceOfDrains, publishesDuringFaults

    func keeps(_ event: TimedEvent, faults: ClosedRange<Instant>) -> Bool {
      switch (self, event.event) {
      case (.traffic, .invoked), (.traffic, .written), (.traffic, .completed),
        (.traffic, .delivered), (.traffic, .settled), (.traffic, .answered),
        (.traffic, .returned):
        false
      case (.deliveries, .delivered), (.deliveries, .settled): false
      case (.answers, .answered), (.answers, .completed): false
      case (.confirms, .completed(_, .ok(.confirmed))): false
      case (.sessions, .sessionOpened), (.sessions, .sessionLost): false
      case (.faults, .fault): false
      case (.proofsOfFaults, .fault(let fault)): fault.stage != .proved
      case (.phases, .phase): false
      case (.ends, .phase(.done)): false
      case (.drains, .broker(let event)): event.kind != .drained
      default: true
      }
    }

    /// What is left of a history.
    func apply(to history: History) -> History {
      let times = history.events.filter { if case .fault = $0.event { true } else { false } }
      let during = (times.first?.at ?? .zero)...(times.last?.at ?? .zero)
      var left = history
      left.events = history.events.filter { keeps($0, faults: during) }
      switch self {
      case .publishes, .publishesDuringFaults:
        let removed = Set(
          history.events.compactMap { timed -> OperationID? in
            guard case .invoked(let invocation) = timed.event,
              case .publish = invocation.action,
              self == .publishes || during.contains(timed.at)
            else { return nil }
            return invocation.operation
          })
        let messages = Set(
          history.events.compactMap { timed -> MessageID? in
            guard case .invoked(let invocation) = timed.event,
              case .publish(let message) = invocation.action,
              removed.contains(invocation.operation)
            else { return nil }
            return message
          })
        left.events.removeAll { timed in
          switch timed.event {
          case .invoked(let invocation): removed.contains(invocation.operation)
          case .written(let written): removed.contains(written.operation)
          case .completed(let operation, _): removed.contains(operation)
          case .delivered(let delivery): messages.contains(delivery.receipt.message)
          default: false
          }
        }
      case .evidenceOfFaults:
        for place in left.events.indices {
          if case .fault(var fault) = left.events[place].event, fault.stage == .proved {
            fault.stage = .unproved
            left.events[place].event = .fault(fault)
          }
        }
      case .evidenceOfDrains:
        for place in left.events.indices {
          if case .broker(var event) = left.events[place].event, event.kind == .drained {
            event.kind = .undrained
            left.events[place].event = .broker(event)
          }
        }
      default: break
      }
      return left
    }

    /// Guarantees that nothing exercises any more; none may be held.
    var untested: [Guarantee] {
      switch self {
      case .traffic, .publishes: Guarantee.allCases.filter { $0 != .cleanLogs }
      case .deliveries: [.atLeastOnce, .integrity, .flaggedRedelivery, .channelOrder]
      case .confirms, .faults, .proofsOfFaults, .evidenceOfFaults, .ends, .phases:
        [.atLeastOnce, .integrity, .channelOrder, .noResurrection]
      case .drains, .evidenceOfDrains: [.eventualDrain, .noResurrection]
      case .answers: [.confirmProtocol]
      case .sessions, .publishesDuringFaults: []
      }
    }
  }

  static func run() throws -> (plan: TestPlan, history: History) {
    let scenario = try #require(ScenarioLibrary.named("kill-leader"))
    let plan = try PlanOptions(scenario).plan()
    return (plan, try VirtualRun(plan).run().history)
  }

  @Test func theWholeRunIsValid() throws {
    let (plan, history) = try Self.run()
    let judged = try HistoryJudge.judge(history, plan: plan)
    #expect(judged.verdict == .valid, "\(judged.run.doubts)")
  }

  @Test(arguments: Removal.allCases)
  func withoutItTheRunIsNeverValid(_ removal: Removal) throws {
    let (plan, history) = try Self.run()
    let judged = try HistoryJudge.judge(removal.apply(to: history), plan: plan)
    #expect(judged.verdict != .valid, "\(removal)")
    for queue in judged.run.queues {
      for guarantee in removal.untested {
        #expect(
          judged.run.judgement(of: guarantee, for: queue) != .held,
          "\(removal): \(guarantee) of \(queue.description.kind)")
      }
    }
  }
}
