import Checkers
import Environment
import Harness
import Operations
@testable import Stories
import Testing

/// `crash-at-call` excuses only what the death of its caller can cause.
@Suite struct FailpointEffectTests {
  @Test(
    arguments: [
      ([], [true, true]), ([FaultFigure(.queues, 1)], [false, true]),
      ([FaultFigure(.connections, 1)], [false, false]),
      ([FaultFigure(.affected, 0)], Story.header.queues.prefix(2).map(\.kind.usesMajority)),
    ] as [([FaultFigure], [Bool])])
  func itsEvidenceNarrowsItsEffects(figures: [FaultFigure], failed: [Bool]) {
    var story = Story()
    story.wait(.seconds(1))
    story.fault(0, "crash-at-call", .began)
    let proof = FaultEvent(
      fault: FaultID(0), name: "crash-at-call", stage: .proved, nodes: [NodeID(1)], detail: "",
      evidence: FaultEvidence(figures: figures))
    story.add(.fault(proof))
    var tracker = FaultEffectTracker(header: Story.header, plan: nil)
    for event in story.history.events { tracker.observe(event) }
    let found = Story.header.queues.prefix(2).map {
      tracker.settled(.failures, in: tracker.scope(of: $0)) > .zero
    }
    #expect(found == failed)
  }
}
