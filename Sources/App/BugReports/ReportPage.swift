import Diagnosis
import Environment
import Exploration
import Features
import Harness
import Judging
import Operations
import Program
import Report
import Scenarios
import SystemControl
import Systems

/// The text of a bug report, in the order of upstream's template.
struct ReportPage {
  private let report: BugReport
  /// What its links begin with; nil if the page has no files.
  private let folder: String?

  init(_ report: BugReport, folder: String?) { (self.report, self.folder) = (report, folder) }

  private var failure: ReportedFailure { report.failure }
  private var run: RunResult { failure.run }

  var document: Document {
    var actual = report.observation.map { [$0] } ?? failure.explanation
    if case .crash(let crash) = report.symptom.kind {
      actual = ["The process exits with \(crash.reason) in \(crash.function)"]
    }
    return Document(
      report.title,
      opening: [
        .paragraph(.strong("Expected:") + .text(" " + report.symptom.expectation)),
        .paragraph(
          .strong("Actual:") + .text(" " + actual.map(Self.sentence).joined(separator: " "))),
      ],
      body: [
        .section("Versions", [.list(texts: versions)]), .section("Steps", steps),
        .section("Reproduce", reproduction), .section("Configuration", configuration),
        .section("Status and logs", evidence), .section("How it was found", origin),
      ])
  }

  private static func sentence(_ text: String) -> String {
    Readable.sentence(text) + (text.hasSuffix(".") ? "" : ".")
  }

  private func link(_ name: String) -> RichText {
    .link(name, to: folder.map { RichText.url(ofPath: $0 + name) })
  }

  /// Those of the runs whose logs the report has.
  private var versions: [String] {
    let installation = report.observation == nil ? nil : report.runner?.installation
    let erlang = installation?.erlangVersion ?? run.setting("erlang")
    let package = run.setting("package of the server").map { " (\($0))" }
    let isUnsupported = run.changes.contains { $0.kind == .erlang }
    let machine = ["system", "kernel"].compactMap { run.setting("machine of Stoat, " + $0) }
    return [
      run.identity.isOwnBroker
        ? run.identity.system : "RabbitMQ \(run.identity.systemVersion)\(package ?? "")",
      erlang.map {
        "Erlang \($0)" + (isUnsupported ? ", which it does not support" : "")
      },
      run.hosts.isEmpty || installation != nil ? machine.joined(separator: ", ") : nil,
      Readable.counted(run.cluster.nodes, "node")
        + (run.metadataStore.map { " with \($0.rawValue)" } ?? ""),
      "Client: \(report.client ?? "Stoat's own"), for AMQP 0-9-1",
    ].compactMap(\.self)
  }

  private var steps: [Block] {
    let plan = failure.plan
    let setup = plan.allGroups.map { group in
      let queues = plan.queues[group.queues]
      let arguments = queues.flatMap(\.options.arguments.entries).map { "\($0.key) = \($0.value)" }
      return "Declare \(Readable.list(queues.map(ScriptClients.name))) on \(group.leader)"
        + (arguments.isEmpty ? "." : ", with \(Readable.list(arguments.uniqued())).")
    }
    let faults = report.steps.map { step in
      "At \(Readable.duration(step.began)): \(step.instruction)."
    }
    let tick = Readable.setting(run.cluster.netTick)
    let buffer = plan.cluster.distributionBuffer.map {
      ["Start each node with RABBITMQ_DISTRIBUTION_BUFFER_SIZE=\($0.kibibytes)."]
    }
    return [
      .list(texts: (buffer ?? []) + setup + WorkloadSteps(plan).sentences + faults),
      .text(faults.isEmpty ? nil : "These times are from a run with a net tick time of \(tick)."),
    ]
  }

  private var reproduction: [Block] {
    let verdict = Block.text(report.verdict.joined(separator: " "))
    guard report.trial != nil, folder != nil else { return [verdict] }
    let omitted = Readable.list(report.omissions)
    return [
      .paragraph(
        link("run.sh") + " starts the nodes in private network namespaces, and runs "
          + link("reproduce.py") + ", which has the clients, the faults and the check. It needs "
          + "Linux, Erlang, pika, nftables and iproute2, and exits with 1 if the bug shows."),
      .code(["export RABBITMQ_SBIN=path/to/rabbitmq/sbin", "./run.sh", "./run.sh --control"]),
      verdict,
      .text(report.omissions.isEmpty ? nil : "Unlike the original run, it has no \(omitted)."),
      .text(report.behaviourNote),
    ]
  }

  private var configuration: [Block] {
    if run.identity.isOwnBroker || run.isAttached {
      return [.text("Stoat did not configure RabbitMQ.")]
    }
    let files = report.settings.files.filter { $0.text != "[].\n" }
    return files.flatMap { file -> [Block] in
      [.paragraph(link(file.name) + ":"), .code(file.text.textLines)]
    }
  }

  private var evidence: [Block] {
    guard folder != nil else { return [.text("The run directory has the logs.")] }
    let isStandalone = report.observation != nil
    let status: RichText =
      report.hasStatus
      ? link("status.txt")
        + .text(
          ": rabbitmq-diagnostics status"
            + (isStandalone ? "" : ", from a new cluster of this kind"))
      : .text(
        "The output of rabbitmq-diagnostics status is missing, because no cluster "
          + (report.runner == nil ? "was started." : "had started when the time was up."))
    let source = isStandalone ? "a run of the script that showed the bug" : "the run below"
    let limit = "\(LogFile.sizeLimit >> 20) MiB"
    let logs = report.logs.map { log -> RichText in
      log.text == nil
        ? .text("\(log.name) is missing: the log could not be read, or is larger than \(limit).")
        : link(log.name) + .text(": the whole log, from \(source)")
    }
    let output: [RichText] = isStandalone ? [link("output.txt") + ": what the script printed"] : []
    return [.list([status] + output + logs)]
  }

  private var origin: [Block] {
    // Otherwise the page opens with the explanation.
    let needsExplanation = report.observation != nil || report.symptom.isCrash
    var blocks: [Block] = [
      .text("Stoat \(stoatVersion), a test harness for message brokers, found it in this run:"),
      .code([report.command]), .list(texts: needsExplanation ? failure.explanation : []),
    ]
    let related = failure.relatedReports
    blocks.append(
      .text(related.isEmpty ? nil : "Possibly related: " + Readable.list(related) + "."))
    if let result = report.shrinking {
      let isShared = failure.plan.groups.count > result.draft.groups.count
      blocks += [
        .text("\(result.frequency) Shrinking: \(result.summary)"),
        .text(isShared ? "The evidence below is from a run that had further queues." : nil),
        .fold("Scenario", [.code(result.draft.yaml.fields(separatedBy: "\n"))]),
      ]
    }
    return blocks + [
      .fold("Counterexample", [.code(failure.counterexample)]),
      .fold("Log excerpts", [.code(failure.logExcerpt)]),
    ]
  }
}
