import Environment
import Harness
import Locks
import Operations
import Simulator
import TestNeeds
import Testing
import VirtualWorld

@testable import Running

/// The proof that queues are empty: when it is given, when not, and what is said then.
@Suite struct DrainTests {
  private func run(
    _ plan: TestPlan = RunSamples.plan(load: .seconds(10)),
    _ change: (inout Script) -> Void = { _ in }
  ) throws -> VirtualRun.Outcome {
    var script = Script()
    change(&script)
    return try VirtualRun(plan, script: script).run()
  }

  @Test(arguments: [
    (QueueKind.plain, "plain", "the classic queue"), (.stream, "stream", "the stream"),
    (.quorum, "orders", "the quorum queue orders"),
  ])
  func progressTellsQueuesOfOneTypeApart(kind: QueueKind, name: String, title: String) {
    #expect(QueueDescription(id: QueueID(0), name: name, kind: kind).title == title)
  }

  /// When the drain of the sample begins, if nothing else happens.
  private func drainBegins() throws -> Instant {
    try #require(try run().history.began(.drain))
  }

  @Test(.needs(.time)) func oneLookIsNotEnough() throws {
    let begins = try drainBegins()
    // The queues count as full again right after the first look, for a moment: the proof has to
    // begin anew, with two more looks.
    let plain = try #require(try run().history.length(of: .drain))
    let nearEnd = begins + (plain - .milliseconds(200))
    let outcome = try run { $0.refilled = (nearEnd, .milliseconds(100)) }
    let disturbed = try #require(outcome.history.length(of: .drain))
    #expect(outcome.history.told(.drained).count == 3)
    #expect(disturbed >= plain)
    let start = begins + .milliseconds(100)
    let late = try run { $0.refilled = (start, .milliseconds(400)) }
    let length = try #require(late.history.length(of: .drain))
    #expect(length >= plain + .milliseconds(250), "\(length) after \(plain)")
  }

  /// What a look at an ill cluster found empty is no first half of a proof.
  @Test(.needs(.time)) func aLookAtAnIllClusterDoesNotCount() throws {
    let begins = try drainBegins()
    let plain = try #require(try run().history.length(of: .drain))
    // The first of the two looks that prove it otherwise: the queues are empty by then.
    #expect(plain < .milliseconds(400))
    let outcome = try run { $0.illness = (begins, .milliseconds(100)) }
    let length = try #require(outcome.history.length(of: .drain))
    #expect(length >= plain + .milliseconds(250), "\(length) after \(plain)")
    #expect(outcome.history.told(.drained).count == 3)
  }

  @Test func aDrainThatHasStoppedEndsEarly() throws {
    let outcome = try run { $0.stuck = ["mirrored"] }
    let history = outcome.history
    let drain = try #require(history.length(of: .drain))
    #expect((.seconds(65) ... .seconds(82)).contains(drain), "\(drain)")
    #expect(history.told(.drained).map(\.event.queue) == [QueueID(0), QueueID(2)])
    let stuck = try #require(history.told(.undrained).first?.event)
    #expect(history.told(.undrained).count == 1 && stuck.queue == QueueID(1))
    #expect(stuck.detail.contains("n1 counts") && stuck.detail.contains("ready"))
    #expect(stuck.detail.contains("messages on the replica of n2"))
    #expect(stuck.detail.contains("the drain made no progress for 38s"))
    #expect(stuck.emptiness?.isOpen == false, "somebody counted messages")
    #expect(stuck.emptiness?.unasked == [])
  }

  @Test func aConsumerTimeoutGetsTheWholeDeadline() throws {
    var plan = RunSamples.plan(load: .seconds(10))
    plan.cluster.configuration.settings = [ConfSetting("consumer_timeout", "60000")]
    let drain = try #require(try run(plan) { $0.stuck = ["mirrored"] }.history.length(of: .drain))
    #expect(drain >= .seconds(119), "\(drain)")
  }

  @Test(.needs(.time), arguments: [(0, false), (1, true)])
  func onlyTheTimeoutOfTheStuckQueueGetsTheWholeDeadline(queue: Int, waits: Bool) throws {
    var plan = RunSamples.plan(load: .seconds(10))
    plan.queues[queue].policy["consumer-timeout"] = .integer(60_000)
    let drain = try #require(try run(plan) { $0.stuck = ["mirrored"] }.history.length(of: .drain))
    #expect((drain >= .seconds(119)) == waits, "\(drain)")
  }

  /// While a run waits, it says what for and for how long at most; afterwards that it does not.
  @Test func whatIsWaitedForIsSaid() throws {
    let said = Lock<[Waiting?]>([])
    let plan = RunSamples.plan(load: .seconds(10))
    let run = VirtualRun(plan, script: .with { $0.stuck = ["mirrored"] })
    _ = try run.run(watch: { signal in
      if case .waiting(let waiting) = signal { said.withLock { $0.append(waiting) } }
    })
    let waits = said.withLock { $0 }
    let reason = "the mirrored queue is not empty yet: n1 counts"
    let told = waits.compactMap(\.self).filter { $0.reason.hasPrefix(reason) }
    #expect(told.count > 100)
    #expect(try #require(told.first?.left) > .seconds(118))
    #expect(try #require(told.last?.left) < .seconds(83))
    #expect(waits.last == .some(nil))
  }

  @Test func whatNobodyCountedIsOpen() throws {
    let outcome = try run { $0.countless = [NodeID(1), NodeID(2), NodeID(3)] }
    let open = outcome.history.told(.undrained).map(\.event)
    #expect(open.count == 3 && outcome.history.told(.drained).isEmpty)
    #expect(open.allSatisfy { $0.emptiness?.isOpen == true })
    #expect(open[0].detail.contains("cannot count the messages"))
  }

  @Test func whoDoesNotAnswerIsNamed() throws {
    let outcome = try run { script in
      script.muteFrom = .zero + .seconds(9)
      script.mute = [NodeID(2)]
    }
    let open = outcome.history.told(.undrained).map(\.event)
    #expect(open.count == 3)
    #expect(open.allSatisfy { $0.detail.contains("n2 did not answer") })
    #expect(open.allSatisfy { $0.emptiness?.isOpen == true })
    #expect(open.allSatisfy { $0.emptiness?.unasked == [NodeID(2)] })
    #expect(outcome.warnings.first?.contains("n2 does not answer: n2 did not answer") == true)
  }

  // MARK: - Over the protocol

  private func passive(
    _ plan: TestPlan = RunSamples.plan(load: .seconds(10)),
    _ change: (inout Script) -> Void = { _ in }
  ) throws -> History {
    let run = VirtualRun(plan, script: .with { change(&$0) })
    let outcome = try run.run(on: BareSystem(run.system))
    #expect(outcome.failure == nil)
    #expect(outcome.history.began(.done) != nil)
    return outcome.history
  }

  /// Where nobody can be asked, the protocol is: what it shows has a weaker name.
  @Test func whereNobodyCanBeAskedTheProtocolIs() throws {
    let history = try passive()
    let emptied = history.told(.drained).map(\.event)
    #expect(emptied.map(\.queue) == [QueueID(0), QueueID(1), QueueID(2)])
    #expect(history.told(.undrained).isEmpty && history.told(.emptied).isEmpty)
    for event in emptied {
      let evidence = try #require(event.passive)
      #expect(evidence.looks == 2 && evidence.held == 0 && evidence.isEmpty)
      #expect(evidence.provesEmptiness && event.emptiness == nil)
      #expect(evidence.counts.map(\.seenBy) == [NodeID(1), NodeID(2), NodeID(3)])
      #expect(evidence.counts.allSatisfy { $0.ready == 0 && $0.consumers == evidence.consumers })
      #expect(evidence.consumers ?? 0 > 0)
    }
    let drain = try #require(history.length(of: .drain))
    #expect((.seconds(1) ... .seconds(4)).contains(drain), "\(drain)")
  }

  @Test func whatTheProtocolStillCountsIsTold() throws {
    let history = try passive { $0.stuck = ["mirrored"] }
    #expect(history.told(.drained).map(\.event.queue) == [QueueID(0), QueueID(2)])
    let stuck = try #require(history.told(.undrained).first?.event)
    #expect(stuck.queue == QueueID(1) && stuck.isLeftOpen == false)
    #expect(stuck.passive?.hasMessages == true)
    #expect(stuck.detail.contains("n1 counts") && stuck.detail.contains("ready"))
  }

  /// A broker that answers with zeros for a queue whose leader it cannot reach knows of no consumer
  /// either; and one that knows of others does not know who holds what.
  @Test(.needs(.time)) func zerosOfABrokerThatDoesNotSeeTheQueueAreNoProof() throws {
    for (consumers, words) in [(0, "counts 0 consumers"), (9, "counts 9 consumers")] {
      let history = try passive { $0.countedConsumers = consumers }
      #expect(history.told(.emptied).isEmpty && history.told(.drained).isEmpty)
      let open = history.told(.undrained).map(\.event)
      #expect(open.count == 3 && open.allSatisfy { $0.isLeftOpen == true })
      #expect(open.allSatisfy { $0.detail.contains(words) }, "\(open.map(\.detail))")
    }
  }

  @Test func aQueueThatTheBrokerDoesNotKnowIsLeftOpen() throws {
    let history = try passive { $0.uncounted = ["quorum"] }
    #expect(history.told(.drained).map(\.event.queue) == [QueueID(0), QueueID(1)])
    let open = try #require(history.told(.undrained).first?.event)
    #expect(open.isLeftOpen == true && open.detail.contains("n1 does not know the queue"))
  }

  /// A consumer that is not answered behind its deliveries may have one on its way.
  @Test func withoutAnAnswerOnTheConsumersOwnChannelNothingIsProved() throws {
    let history = try passive { $0.consumersAreNotAnswered = ["quorum"] }
    #expect(history.told(.drained).map(\.event.queue) == [QueueID(0), QueueID(1)])
    let emptied = try #require(history.told(.emptied).first?.event)
    #expect(emptied.queue == QueueID(2) && emptied.passive?.isFlushed == false)
    let drain = try #require(history.length(of: .drain))
    #expect(drain >= .seconds(100), "\(drain)")
  }

  @Test(.needs(.time)) func whatIsNeverQuietEndsAtTheDeadline() throws {
    let plan = RunSamples.plan(load: .seconds(10))
    let run = VirtualRun(plan, script: .with { $0.echoes = true })
    let outcome = try run.run(on: BareSystem(run.system))
    let drain = try #require(outcome.history.length(of: .drain))
    #expect((.seconds(120) ... .seconds(121)).contains(drain), "\(drain)")
  }

  @Test(.needs(.time)) func aRunOfMoreThanADayEndsAsItShould() throws {
    var plan = RunSamples.plan(kinds: [.quorum], load: .seconds(30 * 3_600))
    plan.workload.settings["publish-interval-ns"] = 600_000_000_000
    let run = VirtualRun(plan)
    let outcome = try run.run(on: BareSystem(run.system))
    #expect(outcome.failure == nil)
    #expect(outcome.history.length(of: .load) == .seconds(30 * 3_600))
    #expect(outcome.history.began(.done) != nil)
    #expect(run.executor.now.age > .seconds(30 * 3_600))
  }
}
