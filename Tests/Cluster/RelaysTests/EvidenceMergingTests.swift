import Environment
import TestNeeds
import Testing

@testable import Relays

/// What several relays say about one direction, of which each carries a part.
@Suite(.needs(.processes)) struct EvidenceMergingTests {
  private let way = Direction(from: "n1", to: "n2")

  private func evidence(
    connections: Int = 1, isStalled: Bool = true, forwarded: UInt64 = 10, hang: Bool = true,
    shape: ShapeStatus? = nil
  ) -> FlowEvidence {
    FlowEvidence(
      direction: way, connections: connections,
      flow: FlowStatus(
        isStalled: isStalled, forwarded: forwarded, forwardedSinceStall: 1, held: 2, shape: shape),
      connectsHang: hang, droppedConnects: 3, resets: 4)
  }

  @Test func countsAreAddedUp() {
    let merged = FlowEvidence(way, initiators: [evidence()], others: [evidence(forwarded: 5)])
    #expect(merged.connections == 2 && merged.resets == 8)
    #expect(merged.flow.forwarded == 15 && merged.flow.forwardedSinceStall == 2)
    #expect(merged.flow.held == 4)
    #expect(merged.flow.isStalled && merged.connectsHang)
  }

  @Test func oneRelayThatLetsBytesPassDisprovesTheCut() {
    let open = evidence(isStalled: false)
    #expect(!FlowEvidence(way, initiators: [evidence()], others: [open]).flow.isStalled)
    #expect(!FlowEvidence(way, initiators: [open], others: [evidence()]).flow.isStalled)
  }

  /// The other relay sees only the connects in the opposite direction.
  @Test func onlyTheRelayOfTheInitiatorKnowsItsConnects() {
    let completes = evidence(hang: false)
    #expect(FlowEvidence(way, initiators: [evidence()], others: [completes]).connectsHang)
    #expect(!FlowEvidence(way, initiators: [completes], others: [evidence()]).connectsHang)
    #expect(FlowEvidence(way, initiators: [evidence()], others: [evidence()]).droppedConnects == 3)
    #expect(!FlowEvidence(way, initiators: [], others: [evidence(), completes]).connectsHang)
  }

  @Test func aDirectionHasAShapeOnlyIfAllItsRelaysGaveItThat() throws {
    func status(_ delay: Int, age: Int, stalls: UInt64, held: Int) throws -> ShapeStatus {
      var tally = HoldTally()
      tally.bytes = 100
      tally.noteChunk(heldFor: .milliseconds(held))
      return ShapeStatus(
        shape: try LinkShape(delay: .milliseconds(delay)), age: .seconds(age), tally: tally,
        stalls: stalls)
    }
    let one = evidence(shape: try status(10, age: 2, stalls: 1, held: 11))
    let two = evidence(shape: try status(10, age: 3, stalls: 0, held: 15))
    let other = evidence(shape: try status(20, age: 3, stalls: 0, held: 25))
    let shape = try #require(FlowEvidence(way, initiators: [one], others: [two]).flow.shape)
    #expect(shape.tally.bytes == 200 && shape.tally.chunks == 2)
    #expect(shape.tally.times == .milliseconds(11) ... .milliseconds(15))
    #expect(shape.age == .seconds(3) && shape.stalls == 0)
    #expect(FlowEvidence(way, initiators: [one], others: [other]).flow.shape == nil)
    #expect(FlowEvidence(way, initiators: [one], others: [evidence()]).flow.shape == nil)
  }
}
