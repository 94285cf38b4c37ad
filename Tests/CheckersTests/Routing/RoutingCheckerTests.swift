import Checkers
import Environment
import Harness
import Operations
import Scans
import Testing

@Suite struct RoutingCheckerTests {
  /// The history of one queue on n1, from a script with one word per step.
  private struct Script {
    var events: [TimedEvent] = []
    var now = Instant.zero
    var messages = 0
    var published = 0

    mutating func add(_ event: Event) {
      now = now + .milliseconds(1)
      events.append(TimedEvent(at: now, event))
    }

    mutating func record(
      _ function: RoutingOperation.Function, _ stages: ChurnOperation.Stage..., subject: Int? = nil,
      message: Int? = nil, node: UInt32 = 1
    ) {
      for stage in stages {
        var operation = ChurnOperation(number: 0, function: .probe, stage: stage, message: message)
        (operation.publisher, operation.routing) = (0, RoutingOperation(function, subject: subject))
        add(
          .broker(
            BrokerEvent(
              kind: .queueOperation, node: NodeID(node), queue: QueueID(0),
              evidence: .churn(operation))))
      }
    }

    mutating func step(_ word: Substring) {
      messages += 1
      let end: ChurnOperation.Stage =
        word.hasSuffix("?") ? .info : word == "returned" ? .returned : .ok
      switch word.prefix(while: { $0 != "?" }) {
      case "durable": record(.declare, .ok)
      case "subscribe": record(.subscribe, .ok)
      case "fail-over": record(.subscribe, .ok, node: 2)
      case "close": record(.close, .ok)
      case "bind": record(.bind, .invoke, end, subject: 3)
      case "unbind": record(.unbind, .invoke, end, subject: 3)
      case "to-relay": record(.bind, .invoke, end, subject: 12)
      case "from-relay": record(.bind, .invoke, end, subject: RoutingTable.relay)
      case "publish", "returned", "remote":
        published = messages
        record(
          .publish, .invoke, end, subject: 1, message: messages, node: word == "remote" ? 2 : 1)
      case "receive": record(.receive, .ok, message: published)
      case "fence":
        record(.fence, .invoke, .ok, message: messages)
        record(.receive, .ok, message: messages)
      case "lost-fence": record(.fence, .invoke, .ok, message: messages)
      case "two-fences":
        record(.fence, .invoke, .ok, message: messages)
        record(.fence, .invoke, .ok, message: messages + 1)
        record(.receive, .ok, message: messages)
        messages += 1
      case "shortly": now = now + .seconds(10)
      case "elsewhere":
        // Another queue received the last message, so its confirm says nothing about this one.
        var operation = ChurnOperation(number: 1, function: .probe, stage: .ok, message: published)
        (operation.publisher, operation.routing) = (0, RoutingOperation(.receive))
        add(
          .broker(
            BrokerEvent(
              kind: .queueOperation, node: NodeID(3), queue: QueueID(0),
              evidence: .churn(operation))))
      case "wait": now = now + .seconds(100)
      default:
        for stage in [FaultStage.began, .proved] {
          add(
            .fault(
              FaultEvent(
                fault: FaultID(UInt32(messages)), name: String(word), stage: stage,
                nodes: [NodeID(2)], detail: "")))
        }
      }
    }
  }

  private func finding(_ text: String, kind: QueueKind = .quorum, version: String = "3.13.7")
    -> Finding
  {
    report(text, kind: kind, version: version, checker: RoutingChecker.self).findings[0]
  }

  private func report(
    _ text: String, kind: QueueKind, version: String = "3.13.7", system: String = "rabbitmq",
    checker: any CheckerIdentity.Type
  ) -> SuiteReport {
    let nodes = [NodeID(1), NodeID(2), NodeID(3)]
    var (script, state) = (Script(), NodeState())
    state.isServing = true
    for node in nodes {
      script.add(.broker(BrokerEvent(kind: .nodeState, node: node, evidence: .node(state))))
    }
    for word in text.split(separator: " ") { script.step(word) }
    script.add(.phase(.done))
    let header = HistoryHeader(
      name: "script", seed: 0, system: "\(system) \(version)", originUnixNanoseconds: 0,
      nodes: nodes, queues: [QueueDescription(id: QueueID(0), name: "q.routing", kind: kind)],
      clients: [])
    return CheckerSuite.check(
      History(header: header, events: script.events),
      criteria: Criteria(minimumConfirmed: 0, unavailabilityBound: .zero),
      checkers: [checker])
  }

  @Test(
    arguments: [
      (.quorum, "durable bind publish subscribe receive fence", nil),
      (.quorum, "durable bind publish subscribe fence", .lost),
      (.quorum, "durable bind publish", .unaccounted(.notDrained)),
      // It was not returned, so the only queue that can have been bound had it.
      (.quorum, "durable bind? publish subscribe fence", .lost),
      (.mirrored, "durable bind isolate publish heal wait subscribe fence", .lost),
      (.plain, "durable bind kill publish start wait subscribe fence", .lost),
      (
        .plain, "durable bind publish wipe start wait subscribe fence",
        .unaccounted(.possiblyDropped(.destroyedReplicas))
      ),
      (.quorum, "subscribe bind publish fence", .lost),
      (.quorum, "subscribe bind publish memory-alarm heal fence", .lost),
      (.quorum, "durable publish subscribe fence", .unaccounted(.noRule)),
    ] as [(QueueKind, String, QueueAccount.Placement?)])
  func aConfirmedMessageIsPlaced(
    kind: QueueKind, steps: String, placement: QueueAccount.Placement?
  ) throws {
    let report = report(steps, kind: kind, checker: Ledger.self)
    let account = try #require(report.accounts.first)
    #expect(account.missing.map(\.placement) == [placement].compactMap(\.self))
    #expect(report.measure(.confirmed, of: QueueID(0)) == .count(1))
    #expect(report.measure(.lost, of: QueueID(0)) == .count(placement == .lost ? 1 : 0))
    let isViolated = report.finding(.atLeastOnce, of: QueueID(0))?.judgement == .violated
    #expect(isViolated == (placement == .lost))
  }

  /// The faults are aimed at n2, where the message is published. The net tick time is 60 s.
  @Test(
    arguments: [
      ("kill start remote", nil), ("kill start shortly remote", .lost),
      ("isolate remote heal", .dropped(.unreachableQueue)), ("isolate heal shortly remote", nil),
      ("isolate heal wait remote", .lost), ("memory-alarm heal remote", .lost),
      ("clock-jump remote heal", .lost), ("reset-clients remote", .lost),
    ] as [(String, QueueAccount.Placement?)])
  func onlyAnInterruptionMakesAClassicQueueUnreachable(
    steps: String, placement: QueueAccount.Placement?
  ) {
    let script = "durable bind wait \(steps) elsewhere wait subscribe fence"
    let account = report(script, kind: .plain, checker: Ledger.self).accounts.first
    #expect(account?.missing.map(\.placement) == [placement].compactMap(\.self))
    #expect(account?.undecided.count == (placement == nil ? 1 : 0))
  }

  @Test func aTransientQueueMovesWithItsClient() throws {
    let steps = "subscribe close fail-over bind publish kill start wait fence"
    let account = try #require(report(steps, kind: .quorum, checker: Ledger.self).accounts.first)
    #expect(account.missing.map(\.placement) == [.dropped(.transientQueue)])
  }

  @Test func aPeersFailureLeavesATransientCopyUndecided() throws {
    let steps = "subscribe bind publish kill start wait fence"
    let account = try #require(report(steps, kind: .quorum, checker: Ledger.self).accounts.first)
    #expect(account.missing.isEmpty && account.undecided.count == 1)
  }

  @Test(arguments: [
    ("bind publish receive", 0), ("bind publish", 1), ("bind returned", 1), ("bind publish?", 0),
    ("publish receive", 1), ("bind unbind publish receive", 1), ("publish? bind receive", 0),
    ("receive", 1), ("bind? publish", 0), ("bind? bind publish", 1),
    ("bind? unbind publish receive", 0), ("bind remote", 0), ("bind wait remote", 1),
    ("bind unbind remote receive", 0), ("bind unbind wait remote receive", 1),
    ("to-relay publish receive", 1), ("to-relay from-relay publish", 1),
    ("bind isolate publish heal", 1), ("bind isolate heal wait publish", 1),
    ("isolate bind heal wait publish", 0), ("isolate heal wait bind publish", 1),
    ("kill bind wait remote start", 0), ("kill bind start wait remote", 1),
  ])
  func aDurableQueue(steps: String, violations: Int) {
    #expect(finding("durable \(steps) subscribe fence").violations == violations)
  }

  @Test(
    arguments: [
      ("durable subscribe lost-fence fence", .lost), ("subscribe lost-fence fence", .lost),
      ("durable subscribe lost-fence", .unaccounted(.notDrained)),
      ("subscribe fence lost-fence", .unaccounted(.notDrained)),
      // The client deletes its queue when the first fence comes back.
      ("durable subscribe two-fences", nil),
      // A transient queue may have been replaced.
      ("subscribe lost-fence kill start wait fence", nil),
      ("subscribe lost-fence close subscribe fence", nil),
    ] as [(String, QueueAccount.Placement?)])
  func aConfirmedFenceIsOwed(steps: String, placement: QueueAccount.Placement?) throws {
    let account = try #require(report(steps, kind: .quorum, checker: Ledger.self).accounts.first)
    #expect(account.missing.map(\.placement) == [placement].compactMap(\.self))
  }

  @Test(arguments: ["stoat-node", "simulated"])
  func theEmbeddedBrokerKeepsABindingFromAPartition(system: String) {
    let steps = "durable isolate bind heal wait publish subscribe fence"
    let report = report(
      steps, kind: .quorum, version: "1", system: system, checker: RoutingChecker.self)
    #expect(report.findings[0].violations == 1)
  }

  @Test(arguments: [
    ("bind publish fence", 1, 1), ("bind publish", 0, 0),
    ("bind publish close subscribe fence", 0, 0),
    ("bind close subscribe publish fence", 0, 0), ("bind close subscribe bind publish fence", 1, 1),
    ("bind publish kill start wait fence", 0, 0), ("bind isolate heal wait publish fence", 0, 1),
    ("isolate bind heal wait remote fence", 0, 1),
  ])
  func aTransientQueue(steps: String, withMnesia: Int, withKhepri: Int) {
    #expect(finding("subscribe " + steps).violations == withMnesia)
    #expect(finding("subscribe " + steps, version: "4.2.5").violations == withKhepri)
  }

  @Test func aPassNeedsBothCasesAndAnAudit() {
    #expect(finding("durable publish bind publish receive").judgement == .held)
    for steps in [
      "durable publish", "durable publish bind publish receive kill start",
      "subscribe publish bind publish receive publish", "durable bind publish receive",
      "durable publish bind publish receive publish",
    ] {
      #expect(finding(steps).judgement.verdict == .unknown)
    }
  }

  /// Only a witness with a message can be a documented loss.
  @Test(arguments: [
    ("bind publish kill start", true), ("bind kill start wait publish", false),
    ("bind returned kill start", false),
  ])
  func aFailureExplainsOnlyWhatTheQueueHeld(steps: String, mayBeDocumented: Bool) {
    let witnesses = finding("durable \(steps) subscribe fence", kind: .mirrored).witnesses
    #expect(witnesses.map { $0.message != nil } == [mayBeDocumented])
  }
}
