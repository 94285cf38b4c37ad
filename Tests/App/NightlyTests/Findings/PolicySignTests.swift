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
}
