import Environment
import Harness
import Judging
import Operations
import Testing

@testable import Report

struct QueuePictureTests {
  private static let synthetic = SyntheticRun.judge(SyntheticRun(publishes: 1_800).history)
  private static var run: RunResult { synthetic.result.run }

  private static func picture(_ kind: QueueKind) throws -> QueuePicture {
    let queue = try #require(run.queues.first { $0.description.kind == kind })
    return try #require(QueuePicture(of: queue, in: run, synthetic.traces))
  }

  /// The ledger counts in another way, and has to come to the same.
  @Test(arguments: QueueKind.defaults)
  func itCountsWhatTheLedgerCounts(kind: QueueKind) throws {
    let picture = try Self.picture(kind)
    let confirmed = try #require(picture.queue.count(.confirmed))
    let lost = try #require(picture.queue.count(.lost))
    #expect(picture.lanes.flatMap(\.confirmed).reduce(0, +) == confirmed)
    #expect(picture.lanes.flatMap(\.byStage).reduce(0, +) == confirmed)
    #expect(picture.missing.count == lost)
    #expect(picture.lanes.map(\.node) == [NodeID(1), NodeID(2), NodeID(3)])
  }

  @Test func whoLostWhatWhenIsSaid() throws {
    let picture = try Self.picture(.mirrored)
    let lost = try #require(picture.queue.count(.lost))
    let headline = try #require(picture.headline)
    #expect(lost > 0)
    #expect(headline.hasPrefix("\(lost) confirmed messages were lost: confirmed through n1"))
    #expect(try Self.picture(.quorum).headline == nil)
  }

  @Test func whatIsLostStandsInItsPanel() throws {
    let picture = try Self.picture(.mirrored)
    let width = Self.synthetic.traces.confirms.binWidth.seconds
    let wrong = picture.chart.panels.compactMap(\.wrong)
    let sum = wrong.flatMap(\.values).compactMap(\.self).reduce(0, +) * width
    #expect(Int(sum.rounded()) == picture.missing.count)
    #expect(picture.chart.lanes.filter(\.isNode).map(\.label) == ["n1", "n2", "n3"])
  }

  @Test func thePageBeginsWithThePicturesAndTheyCanBeHeard() throws {
    let page = RunReport(Self.synthetic.result, traces: Self.synthetic.traces).html
    let document = try ParsedXML(page)
    let ids = document.values(of: "id")
    #expect(ids.contains("fates-wide-desc"))
    #expect(ids.contains("picture-1-narrow-desc"))
    let picture = try #require(page.firstRange(of: "were lost: confirmed through"))
    let tested = try #require(page.firstRange(of: "What was tested"))
    #expect(picture.lowerBound < tested.lowerBound)
  }

  @Test func thePictureIsAFileOfItsOwn() throws {
    let traces = Self.synthetic.traces
    let file = try #require(PictureFile(of: Self.run.queues[1], in: Self.run, traces: traces))
    let document = try ParsedXML(file.text)
    #expect(document.elements.first?.name == "svg" && document.all("style").count == 1)
    #expect(document.values(of: "class").contains("area wrong"))
    #expect(PictureFile(of: Self.run.queues[2], in: Self.run, traces: traces) == nil)
  }

  /// Of four confirmed messages one is acked, one never delivered, and two are requeued for good.
  @Test func requeuedMessagesThatDisappearAreMarked() throws {
    var witness = WitnessHistory()
    for kind in [SettlementKind.ack, .requeue, .reject] {
      let message = witness.publish()
      witness.deliver(message, to: 1)
      witness.settle(1, kind)
    }
    _ = witness.publish()
    witness.drained()
    let (result, traces) = SyntheticRun.judge(witness.history)
    let queue = try #require(result.run.queues.first)
    let picture = try #require(QueuePicture(of: queue, in: result.run, traces))
    #expect(queue.losses?.total == 3 && picture.missing.count == 3 && picture.isLost)
    #expect(picture.headline?.contains("2 delivered, then gone") == true)
    let bar = try ParsedXML(FateBar(run: result.run, layout: .wide).markup.source)
    #expect(bar.all("desc").map(\.text) == ["quorum: 1 delivered (not lost) and 3 lost."])
  }

  @Test func droppedMessagesAreNotDrawnLikeUnsentOnes() throws {
    var witness = WitnessHistory()
    _ = witness.publish()
    witness.drained()
    var run = SyntheticRun.judge(witness.history).0.run
    let counts: [(MeasureName, Int)] = [
      (.attempts, 29_480), (.delivered, 25_378), (.droppedByPolicy, 105), (.refused, 3_997),
    ]
    let id = run.queues[0].description.id
    run.queues[0].measures = counts.map { Measure($0.0, queue: id, .count($0.1)) }
    let bar = FateBar(run: run, layout: .wide)
    let shares = try ParsedXML(bar.markup.source).all("rect")
    #expect(shares.map { $0.attributes["class"] } == ["fate kept", "fate allowed", "fate unkept"])
    #expect(shares.map { $0.attributes["width"] }.dropFirst().first == "2.8")
    #expect(bar.caption.hasSuffix("105 dropped by policy and 3,997 not sent."))
  }

  @Test(arguments: [true, false]) func missingDeadLettersAreMarked(arrives: Bool) {
    var witness = WitnessHistory()
    let message = witness.publish()
    witness.deliver(message, to: 1)
    witness.settle(1, .discard)
    if arrives { witness.take(message, by: 2) }
    var source = Self.queue
    source.deadLetters = QueueID(1)
    var trace = ConfirmTrace(queues: [source])
    for event in witness.history.events { trace.observe(event) }
    var losses = SureLosses()
    losses.deadLetters = 1
    #expect(trace.missing(of: source.id, losses: losses).count == (arrives ? 0 : 1))
    #expect(trace.missing(of: source.id).isEmpty)
  }

  // MARK: - The trace

  private static let queue = QueueDescription(id: QueueID(0), name: "q", kind: .quorum)

  private static func publish(_ number: UInt32, at: Double, end: Double) -> [TimedEvent] {
    let message = MessageID(client: ClientID(0), sequence: number)
    return [
      TimedEvent(
        at: SampleResult.at(at),
        .invoked(
          Invocation(
            operation: OperationID(number), client: ClientID(0), queue: queue.id,
            action: .publish(message)))),
      TimedEvent(at: SampleResult.at(end), .completed(OperationID(number), .ok(.confirmed))),
    ]
  }

  private static func receive(_ number: UInt32, at: Double) -> TimedEvent {
    let receipt = Receipt(
      session: SessionID(1), tag: UInt64(number) + 1,
      message: MessageID(client: ClientID(0), sequence: number), redelivered: false)
    return TimedEvent(
      at: SampleResult.at(at), .delivered(Delivery(queue: queue.id, receipt: receipt)))
  }

  @Test func whatCameBeforeItsConfirmIsNotMissing() {
    var trace = ConfirmTrace(queues: [Self.queue])
    let first = Self.publish(0, at: 1, end: 3)
    let second = Self.publish(1, at: 4, end: 5)
    for event in [first[0], Self.receive(0, at: 2), first[1]] + second { trace.observe(event) }
    #expect(trace.missing(of: Self.queue.id).map(\.at) == [SampleResult.at(5)])
    trace.observe(Self.receive(1, at: 6))
    // Again, which changes nothing.
    trace.observe(Self.receive(0, at: 7))
    #expect(trace.missing(of: Self.queue.id).isEmpty)
  }

  @Test func aLongRunKeepsItsSums() throws {
    var trace = ConfirmTrace(queues: [Self.queue], boundaries: [SampleResult.at(500)])
    for number in 0..<1_000 {
      let at = Double(number)
      for event in Self.publish(UInt32(number), at: at, end: at + 0.5) { trace.observe(event) }
      if number % 10 != 0 { trace.observe(Self.receive(UInt32(number), at: at + 0.75)) }
    }
    let queue = try #require(trace.queues.first)
    let lane = try #require(queue.lanes.first)
    #expect(lane.confirmed.count <= ConfirmTrace.binLimit)
    #expect(lane.confirmed.reduce(0, +) == 1_000)
    #expect(lane.byStage == [500, 500])
    #expect(trace.missing(of: Self.queue.id).count == 100)
    // One in ten stays, so that the backlog grows evenly.
    let last = try #require(queue.waiting.last)
    let end = trace.binWidth.seconds * Double(queue.waiting.count)
    #expect(abs(Double(last) - end / 10) <= 1.5)
    #expect(queue.waiting == queue.waiting.sorted())
  }
}
