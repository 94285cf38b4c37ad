import Environment
import Harness
import Judging
import Operations

/// Where a run took place and what happened in it: faults, crashes, phases and broker events.
struct EventSections {
  let run: RunResult

  var faults: [Block] {
    let rows = run.judgement.stepCourses.map { course -> [RichText] in
      let step = course.step
      return [
        "\(step.id)", .text(course.label), .text(step.target.isEmpty ? "the cluster" : step.target),
        .text(step.plannedWords), .text(course.began?.offsetText ?? Readable.absent), course.result,
        .text(course.last?.event.displayDetail ?? ""), .text(run.trafficWords(of: step.id)),
      ]
    }
    if rows.isEmpty { return [.text("The scenario has no faults.")] }
    let table = DataTable(
      "The steps of the scenario “\(run.schedule.name)”",
      [
        .figure("step"), "fault", "target", .figure("planned"), .figure("began"), "result",
        "evidence", "traffic",
      ], rows: rows)
    let note =
      "Times count from the start of the history; the load began at "
      + "\(run.timeline.loadBegan.offsetText). A fault that was not verified tests nothing. "
      + "Traffic is the publishes and deliveries in flight while the fault was active."
    return [.table(table), .note(.text(note))]
  }

  var crashes: [Block] {
    let rows = run.crashGroups.map(\.cells)
    let columns: [DataTable.Column] = CrashGroup.headings.enumerated().map {
      $0 == 1 ? .text($1) : .label($1)
    }
    let table = DataTable("Crashes in the broker logs, by process and reason", columns, texts: rows)
    return rows.isEmpty ? [] : [.table(table), .note(.text(run.crashCaveat))]
  }

  var environment: [Block] {
    let identity = run.identity
    var facts: [(String, String)] = [
      ("run", identity.name), ("seed", identity.seedText), ("system", identity.systemText),
      ("version", identity.systemVersion), ("started", identity.startText ?? ""),
    ]
    facts += (identity.digests + run.lengths).map { ($0.name, $0.value) }
    facts.append(("nodes", "\(run.cluster.nodes)"))
    // Those of an attached cluster are not known.
    if !run.isAttached || run.isDisrupted {
      facts.append(("partition handling", run.cluster.partitionHandling.rawValue))
      facts.append(("net tick time", Readable.setting(run.cluster.netTick)))
    }
    facts += run.otherSettings.map { ($0.name, $0.value) }
    return [
      .fold("Environment", [.facts(facts.filter { !$1.isEmpty }.map { ($0, .text($1)) })]),
      .page([.fold("Phases", [phases]), .fold("Broker events", brokerEvents)]),
    ]
  }

  private var phases: Block {
    let rows = run.timeline.phases.filter { $0.phase != .done }.map { record -> [String] in
      let length = record.to.map { Readable.duration($0 - record.from) }
      return [
        record.phase.name, record.from.offsetText, length ?? "never ended", record.phase.meaning,
      ]
    }
    return .table(
      DataTable(
        "Phases of the run", ["phase", .figure("began"), .figure("duration"), "purpose"],
        texts: rows))
  }

  private var brokerEvents: [Block] {
    let rows = run.timeline.brokerEvents.map { record -> [String] in
      let event = record.event
      return [
        record.at.offsetText, event.kind.words(for: event), event.node?.description ?? "",
        event.queue.map(queueLabel) ?? "", event.displayDetail,
      ]
    }
    let table = DataTable(
      "Broker events", [.figure("at"), "event", "node", "queue", .text("detail")], texts: rows)
    let omitted = run.timeline.omittedBrokerEvents
    let rest = omitted == 0 ? "" : " \(Readable.count(omitted)) more are in the history."
    return rows.isEmpty ? [] : [.table(table), .note(.text(run.lookWords + rest))]
  }

  private func queueLabel(_ id: QueueID) -> String {
    run.queues.first { $0.description.id == id }.map { run.label(of: $0) } ?? "queue \(id)"
  }
}

extension FaultCourse {
  fileprivate var result: RichText {
    if isProved { return .text("✓ verified").toned(.good) }
    let word = last?.event.stage.words ?? "never began"
    return isInDoubt ? .strong("? " + word).toned(.doubtful) : .text(word)
  }
}

extension BrokerEventKind {
  /// What was learnt, for people.
  fileprivate func words(for event: BrokerEvent) -> String {
    switch self {
    case .leader: "queue leader"
    case .drained: "confirmed empty"
    case .emptied: "reported empty over AMQP"
    case .undrained: "not confirmed empty"
    case .nodeUp: "node is " + event.serviceWords
    case .nodeDown: "node is not responding"
    case .bootRetried: "boot hung, restarted"
    case .healed: "no responding node reports a partition"
    case .partitioned: "partition reported"
    case .unsynchronised: "a mirror is unsynchronised"
    case .synchronised: "all mirrors are synchronised"
    case .logged: "log entry"
    case .nodeState: "node status"
    case .electionStarted: "started an election"
    case .electionWon: "won an election"
    case .snapshotTaken: "took a snapshot"
    case .snapshotInstalled: "installed a snapshot"
    case .booting: "began to boot"
    case .queueOperation: "operation on a churned queue"
    case .replicas: "replicas, oldest first"
    }
  }
}
