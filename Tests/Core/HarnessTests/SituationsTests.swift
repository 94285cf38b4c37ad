import Coverage
import Environment
import Harness
import Operations
import Testing

@Suite struct SituationsTests {
  private static let queue = QueueID(0)

  /// The situations of a history with one quorum queue and an event every ten seconds.
  private func situations(_ events: [Event]) -> Situations {
    let header = HistoryHeader(
      name: "test", seed: 1, system: "none", originUnixNanoseconds: 0,
      nodes: [NodeID(1), NodeID(2), NodeID(3)],
      queues: [QueueDescription(id: Self.queue, name: "q", kind: .quorum)],
      clients: [
        ClientDescription(id: ClientID(0), role: .publisher, node: NodeID(1), queue: Self.queue)
      ])
    let timed = events.enumerated().map { index, event in
      TimedEvent(at: Instant(nanoseconds: Int64(index) * 10_000_000_000), event)
    }
    return Situations(of: History(header: header, events: timed))
  }

  private func leader(_ node: UInt32) -> Event {
    .broker(BrokerEvent(kind: .leader, node: NodeID(node), queue: Self.queue))
  }

  private func fault(_ id: UInt32, _ kind: FaultKind, _ stage: FaultStage, _ node: UInt32) -> Event
  {
    .fault(
      FaultEvent(
        fault: FaultID(id), name: kind.rawValue, stage: stage, nodes: [NodeID(node)], detail: ""))
  }

  private func tally(_ situations: Situations) -> [String] {
    situations.counts.map { "\($0.situation.name) \($0.count)" }
  }

  @Test func mergingAddsCountsAndKeepsTheOrder() {
    var first = Situations()
    first.record(.nodeDown)
    first.record(.clockReset, count: 0)
    var second = Situations()
    second.record(.nodeDown, count: 3)
    second.record(.election)
    first.merge(second)
    #expect(tally(first) == ["election 1", "node-down 4"])
    #expect(first[.nodeDown] == 4)
  }

  @Test func aFaultHasTheRoleThatItsTargetHadWhenItBegan() {
    let found = situations([
      leader(1), fault(0, .kill, .began, 1), leader(2), fault(0, .kill, .proved, 1),
      fault(1, .pause, .began, 3), fault(1, .pause, .proved, 3),
      fault(2, .start, .proved, 1), fault(3, .resume, .proved, 3),
      fault(4, .isolate, .proved, 2), fault(5, .stop, .unproved, 1),
    ])
    let expected = [
      "fault:isolate@leader", "fault:kill@leader", "fault:pause@follower", "overlap:kill+pause",
      "quorum:leader-change",
    ]
    #expect(found.reached.map(\.name) == expected)
  }

  @Test func outcomesCountForTheirQueueType() {
    let outcomes: [Outcome] = [.info(.nacked), .info(.nacked), .info(.timeout), .ok(.confirmed)]
    var events: [Event] = []
    for (index, outcome) in outcomes.enumerated() {
      let operation = OperationID(UInt32(index))
      let message = MessageID(client: ClientID(0), sequence: UInt32(index))
      let invocation = Invocation(
        operation: operation, client: ClientID(0), queue: Self.queue, action: .publish(message))
      events += [.invoked(invocation), .completed(operation, outcome)]
    }
    events.append(.broker(BrokerEvent(kind: .drained, queue: Self.queue)))
    #expect(tally(situations(events)) == ["quorum:drop 1", "quorum:nack 2", "quorum:timeout 1"])
  }

  @Test func theCatalogueListsOnlyWhatARunCanReach() {
    let names = SituationCatalogue.entries.map(\.situation)
    #expect(Set(names).count == names.count)
    var found = Situations()
    found.record(.election)
    let unreached = SituationCatalogue.unreached(by: found, on: .rabbitMQ, kinds: [.quorum])
      .map(\.situation)
    #expect(unreached.contains(.logTruncation))
    for absent in [SituationName.election, .clockReset, .unsynchronisedMirror] {
      #expect(!unreached.contains(absent))
    }
  }
}
