import Environment
import Harness
import Operations
import Testing

@testable import Judging
@testable import Scans

/// Histories with more faults than anybody plans cost work in proportion to their length.
@Suite struct ManyFaultsTests {
  private static let count: UInt32 = 2_000
  /// Comparing each fault with all others would exceed this a hundredfold.
  private static let workLimit = 40 * Int(count)
  private static let queue = QueueID(0)
  private static let header = HistoryHeader(
    name: "faults", seed: 1, system: "simulated 1", originUnixNanoseconds: 0,
    nodes: [NodeID(1), NodeID(2)],
    queues: [QueueDescription(id: queue, name: "q", kind: .quorum)],
    clients: [
      ClientDescription(id: ClientID(0), role: .publisher, node: NodeID(1), queue: queue)
    ])

  /// For each number an isolation of one node and a kill of the other, of which every second is
  /// undone at once; then a publish.
  private static func events(_ number: UInt32) -> [Event] {
    var events = fault(4 * number, "isolate", 1) + fault(4 * number + 1, "kill", 2)
    if !number.isMultiple(of: 2) {
      events += fault(4 * number + 2, "heal", 1) + fault(4 * number + 3, "start", 2)
    }
    return events + [
      .invoked(
        Invocation(
          operation: OperationID(number), client: ClientID(0), queue: queue,
          action: .publish(MessageID(client: ClientID(0), sequence: number)))),
      .completed(OperationID(number), .ok(.confirmed)),
    ]
  }

  private static func fault(_ id: UInt32, _ name: String, _ node: UInt32) -> [Event] {
    [FaultStage.began, .proved].map { stage in
      .fault(
        FaultEvent(
          fault: FaultID(id), name: name, stage: stage, nodes: [NodeID(node)], detail: ""))
    }
  }

  @Test func eachMeetsItsOwnTraffic() {
    var tracker = FaultTrafficTracker(header: Self.header)
    var now = Instant.zero
    for number in 0..<Self.count {
      let events = Self.events(number).map { event in
        now = now + .microseconds(1)
        return TimedEvent(at: now, event)
      }
      tracker.observe(events.span, ends: [:])
    }
    let traffic = tracker.conclude()
    #expect(traffic.count == Int(Self.count) * 2)
    // Of two, the first lasts over its publish until the second is undone; the second meets none.
    let publishes = traffic.map { $0.queues[0].publishes }
    #expect(publishes == (0..<Self.count).flatMap { $0.isMultiple(of: 2) ? [1, 1] : [0, 0] })
    #expect((Int(Self.count)...Self.workLimit).contains(tracker.work))
  }

  /// Nor is there a limit in what was never undone.
  @Test func whatIsNeverUndoneLastsToTheEnd() {
    var tracker = FaultTrafficTracker(header: Self.header)
    for number in 0..<Self.count {
      let events = Self.events(number * 2).enumerated().map { place, event in
        TimedEvent(at: .zero + .microseconds(Int(number) * 10 + place), event)
      }
      tracker.observe(events.span, ends: [:])
    }
    let publishes = tracker.conclude().map { $0.queues[0].publishes }
    let count = Int(Self.count)
    #expect(publishes == (0..<count).flatMap { [count - $0, count - $0] })
    #expect((count...Self.workLimit).contains(tracker.work))
  }
}
