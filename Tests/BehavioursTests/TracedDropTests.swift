import Checkers
import Harness
import Judging
import Operations
import Planning
import Testing
import Workloads

@testable import Stories

/// The traces decide about a missing message whose exemption has no other evidence.
@Suite struct TracedDropTests {
  private typealias Entry = (action: String, subject: String, removed: String)

  enum Fate { case acked, dropped, neverEnqueued, inMissingEntry, untraced }

  private func trace(_ entries: [Entry?], of queue: String) -> String {
    let applied = zip(1..., entries).compactMap { index, entry in
      entry.map { "\($0.action)\t0\t\(index)\t1\t\(index)\t1\t2\t\($0.removed)\t\($0.subject)" }
    }
    let lines = (["queue\t0\t/\t\(queue)"] + applied + ["end"]).enumerated()
    return "stoat-trace\t1\n" + lines.map { "\($0)\t\($1)\n" }.joined()
  }

  @Test(arguments: [
    (Fate.acked, Verdict.valid), (.dropped, .unknown), (.neverEnqueued, .invalid),
    (.inMissingEntry, .unknown), (.untraced, .unknown),
  ])
  func aLossWithAutomaticAcksIsDecided(fate: Fate, verdict: Verdict) throws {
    var run = BehaviourStory([.init("auto-ack", 1)])
    _ = run.story.consume(prefetch: 0)
    run.process(run.publish())
    let missing = run.publish()
    run.story.lose(session: 2)
    let other: Entry = ("other", "{noop}", "")
    let enqueue: Entry = ("enqueue", "\(missing.rawValue)", "")
    let entries: [Entry?] =
      switch fate {
      case .acked: [other, enqueue, ("other", "{settle,1,[1]}", ""), ("other", "{noop}", "2")]
      case .dropped: [other, enqueue, ("other", "{settle,1,[0]}", ""), ("other", "{noop}", "+1")]
      case .neverEnqueued, .untraced: [other, other, other]
      case .inMissingEntry: [other, nil, other]
      }
    let text = fate == .untraced ? nil : trace(entries, of: run.plan.queues[0].name)
    #expect(try run.queues(trace: text)[0].finding(.atLeastOnce)?.judgement.verdict == verdict)
  }

  @Test(arguments: [(true, Verdict.valid), (false, .invalid)])
  func aPassedMessageIsDeletedOnlyIfTheQueueStillHadIt(isEnqueued: Bool, verdict: Verdict) throws {
    var run = BehaviourStory([.init("redeclares", time: .seconds(40))])
    let missing = run.publish()
    run.process(run.publish())
    run.story.lose(session: 2)
    run.story.wait(.seconds(10))
    for action in [OperatorAction.delete, .declare] { run.operate(action) }
    let other: Entry = ("other", "{noop}", "")
    let entries = [other, isEnqueued ? ("enqueue", "\(missing.rawValue)", "") : other, other]
    let text = trace(entries, of: run.plan.queues[0].name)
    #expect(try run.queues(trace: text)[0].finding(.atLeastOnce)?.judgement.verdict == verdict)
  }

  @Test func aBoundQueueHasTheMessagesOfItsOriginalPublisher() throws {
    var options = PlanOptions()
    options.kinds = [.quorum]
    options.use(CombinedWorkload.self)
    options.set(.init("fan-out", 2))
    let plan = options.plan()
    let clients = try #require(plan.clients)
    let copy = try #require(clients.first { $0.original != nil })
    let sent = MessageID(client: try #require(copy.original), sequence: 7)
    let text = trace([("enqueue", "\(sent.rawValue)", "")], of: plan.queues[1].name)
    let traces = ReplicaTraces(of: plan, clients: clients) { _ in Array(text.utf8) }
    let recorded = MessageID(client: copy.description.id, sequence: 7)
    #expect(
      LossLocator(traces).locate([recorded], in: plan.queues[1].name) == [.enqueued(index: 1)])
  }
}
