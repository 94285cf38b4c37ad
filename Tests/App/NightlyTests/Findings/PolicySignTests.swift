import Environment
import Harness
import Operations
import Testing

@testable import Diagnosis

@Suite struct PolicySignTests {
  /// Queue 0 removes its policy from 10 s to 12 s, and sets one from 30 s to 31 s.
  @Test(
    arguments: [
      (11...20, 15, true), (11...20, 32, true), (11...20, 11, false), (11...20, 34, false),
      (10...13, 15, false), (13...20, 15, false), (1...9, 15, false),
    ] as [(ClosedRange<Int>, Int, Bool)])
  func onlyAChangeThatOutlastsAnotherCanUndoIt(
    other: ClosedRange<Int>, violatedAt: Int, isExplained: Bool
  ) {
    let changes: [(UInt32, OperatorAction, ClosedRange<Int>)] = [
      (0, .removePolicy, 10...12), (1, .changePolicy, other), (0, .setPolicy, 30...31),
    ]
    let events = changes.flatMap { queue, action, period in
      [(period.lowerBound, ChurnOperation.Stage.invoke), (period.upperBound, .ok)].map {
        let event = BrokerEvent(action, number: 0, stage: $1, on: NodeID(1), of: QueueID(queue))
        return TimedEvent(at: .zero + .seconds($0), .broker(event))
      }
    }
    let time = Instant.zero + .seconds(violatedAt)
    let drop = Witness(message: nil, operations: [], from: time, to: time, text: "dropped")
    let sign = OverlappingPolicies(of: QueueID(0), in: events.sorted { $0.at < $1.at })
    #expect(sign.explain([drop]) == isExplained)
  }

  /// The limit is removed at 10 s. One publisher loses every commit from the given second on.
  @Test(arguments: [(10, true, true), (10, false, false), (15, true, false), (5, true, false)])
  func onlyCommitsThatAreLostSinceALimitWasRemovedCanHaveBeenRejected(
    second: Int, keepsRemovedLimits: Bool, isExplained: Bool
  ) throws {
    let settings = "transactional-publishers: 1, reject-publish: 100000"
    var run = try EditedRun(
      .quorum, "workload: {name: combined, set: {\(settings)}}\ntail: 20s\nsteps: []")
    let queue = QueueID(0)
    let (publishers, start) = (run.plan.transactionalPublishers(of: queue), run.time(second))
    let commits = PublishAnswer.all(of: queue, in: run.history.events).filter {
      $0.isConfirm && publishers.contains($0.message.client) && $0.at >= start
    }
    let publisher = try #require(commits.first).message.client
    let lost = Set(commits.map(\.message).filter { $0.client == publisher })
    run.removeDeliveries(of: lost)
    let place = try #require(run.history.events.firstIndex { $0.at >= run.time(10) })
    let removal = [ChurnOperation.Stage.invoke, .ok].map {
      let event = BrokerEvent(.removePolicy, number: 0, stage: $0, on: NodeID(1), of: queue)
      return TimedEvent(at: run.time(10), .broker(event))
    }
    run.history.events.insert(contentsOf: removal, at: place)
    let sign = RejectedCommits(
      history: run.history, plan: run.plan, keepsRemovedLimits: keepsRemovedLimits)
    #expect(sign.explain(lost, in: queue) == isExplained)
  }
}
