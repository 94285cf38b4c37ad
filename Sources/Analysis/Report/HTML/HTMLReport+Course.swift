import Environment
import Harness
import Judging
import Operations

extension HTMLReport {
  /// Where and on what it ran, its phases, what the broker did.
  var course: Markup {
    fold("Environment", environment)
      + (run.timeline.phases.isEmpty ? Markup() : fold("Phases", phases))
      + (run.timeline.brokerEvents.isEmpty
        ? Markup() : fold("Broker events", brokerEvents))
  }

  /// The crashes in the brokers' logs, by process and reason.
  var crashes: Markup {
    let rows = run.crashGroups.map { group in
      group.cells.enumerated().map { place, text in
        MarkupTable.Cell(Markup(text), style: place == 1 ? "text" : nil)
      }
    }
    if rows.isEmpty { return Markup() }
    let table = MarkupTable(
      caption: "Crashes in the broker logs, by process and reason",
      headings: CrashGroup.headings.map { MarkupTable.Cell(Markup($0)) }, rows: rows)
    let caveat = run.crashCaveat
    return table.markup + (caveat.isEmpty ? Markup() : paragraph(Markup(caveat), "note"))
  }

  private var environment: Markup {
    let identity = run.identity
    let facts: [(String, String)] =
      [
        ("run", identity.name), ("seed", identity.seedText), ("system", identity.system),
        ("directory", identity.directory),
        ("started", Readable.time(unixNanoseconds: identity.startedAtUnixNanoseconds)),
      ] + identity.digests.map { ($0.name, $0.value) }
      + run.lengths.map { ($0.name, $0.value) } + [("nodes", "\(run.cluster.nodes)")]
      + (run.isAttached
        ? []
        : [
          ("partition handling", run.cluster.partitionHandling.rawValue),
          ("net tick time", Readable.setting(run.cluster.netTick)),
        ]) + run.otherSettings.map { ($0.name, $0.value) }
    return .tag(
      "dl", ["class": "facts"],
      joining: facts.filter { !$0.1.isEmpty }.flatMap { name, value in
        [Markup.tag("dt", [:], Markup(name)), .tag("dd", [:], Markup(value))]
      })
  }

  private var phases: Markup {
    let rows = run.timeline.phases.filter { $0.phase != .done }.map { record in
      [
        MarkupTable.Cell("\(record.phase.name)"), .figure(offset(record.from)),
        .figure(
          record.to.map { Readable.duration($0.elapsed(since: record.from)) } ?? "never ended"),
        MarkupTable.Cell("\(record.phase.meaning)"),
      ]
    }
    return MarkupTable(
      caption: "Phases of the run",
      headings: [
        MarkupTable.Cell("phase"), MarkupTable.Cell("began", style: "number"),
        MarkupTable.Cell("duration", style: "number"), MarkupTable.Cell("purpose"),
      ], rows: rows
    ).markup
  }

  private var brokerEvents: Markup {
    let rows = run.timeline.brokerEvents.map { record in
      [
        MarkupTable.Cell.figure(offset(record.at)),
        MarkupTable.Cell("\(record.event.kind.words(for: record.event))"),
        MarkupTable.Cell("\(record.event.node?.description ?? "")"),
        MarkupTable.Cell("\(record.event.queue.map(queueLabel) ?? "")"),
        MarkupTable.Cell("\(record.event.displayDetail)", style: "text"),
      ]
    }
    let headings =
      [MarkupTable.Cell("at", style: "number")]
      + ["event", "node", "queue", "detail"].map { MarkupTable.Cell("\($0)") }
    let table = MarkupTable(
      caption: "Broker events", headings: headings, rows: rows, hasRowHeaders: false
    ).markup
    let omitted = run.timeline.omittedBrokerEvents
    let rest = omitted == 0 ? "" : " \(Readable.count(omitted)) more are in the history."
    return table + paragraph("\(run.lookWords)\(rest)", "note")
  }

  private func queueLabel(_ id: QueueID) -> String {
    run.queues.first { $0.description.id == id }.map { run.label(of: $0) } ?? "queue \(id)"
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
