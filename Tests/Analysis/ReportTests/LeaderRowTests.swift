import Environment
import Harness
@testable import Judging
import Operations
import Testing

@testable import Report

/// Who is shown to lead a queue, and until when.
@Suite struct LeaderRowTests {
  private static let queue = QueueID(1)

  private static func leaders(_ nodes: UInt32...) -> BrokerEvent {
    BrokerEvent(
      kind: .leader, node: nodes.last.map { NodeID($0) }, queue: queue,
      evidence: .leaders(nodes.map { NodeID($0) }))
  }

  private static func row(_ events: [(Double, BrokerEvent)]) -> [Chart.Segment] {
    var traces = RunTraces(
      of: SampleResult.faulted, queues: SampleResult.faulted.queues.map(\.description))
    for (at, event) in events {
      traces.observe(TimedEvent(at: SampleResult.at(at), .broker(event)))
    }
    return RunCharts.leaders(of: queue, traces)
  }

  /// Each side of a partition has a leader of its own: the row names both, not the newer one.
  @Test func twoLeadersAtOnceAreBothNamed() {
    let row = Self.row([
      (0.5, Self.leaders(1)), (15.8, Self.leaders(1, 3)), (27.8, Self.leaders(3)),
    ])
    #expect(row.map(\.label) == ["n1", "n1 + n3", "n3"])
    #expect(row.map(\.from) == [0.5, 15.8, 27.8].map(SampleResult.at))
    #expect(row.map(\.to) == [SampleResult.at(15.8), SampleResult.at(27.8), nil])
  }

  @Test func aLeaderThatDoesNotAnswerIsMarked() {
    let row = Self.row([
      (0.5, Self.leaders(1)), (1, Self.leaders(1, 3)),
      (2, BrokerEvent(kind: .nodeDown, node: NodeID(1))),
      (3, BrokerEvent(kind: .nodeDown, node: NodeID(2))),
      (4, BrokerEvent(kind: .nodeUp, node: NodeID(1))),
      (5, BrokerEvent(kind: .leader, node: NodeID(2), queue: QueueID(0))),
    ])
    #expect(row.map(\.label) == ["n1", "n1 + n3", "n1 (down) + n3", "n1 + n3"])
  }

  @Test func ofAnOldHistoryOnlyOneIsKnown() {
    let row = Self.row([
      (0.5, BrokerEvent(kind: .leader, node: NodeID(2), queue: Self.queue)),
      (2, BrokerEvent(kind: .nodeDown, node: NodeID(3))),
    ])
    #expect(row.map(\.label) == ["n2"])
  }
}
