import Diagnosis
import Environment
import Execution
package import Exploration
import Features
import Glibc
import Harness
import Judging
import Operations
import Program
import Report
import Sessions
import Store
import SystemControl
import Systems

/// A failure as RabbitMQ's maintainers ask for it, with a reproduction that does not need Stoat.
package struct BugReport: Sendable {
  package static let pageName = "report.md"

  let failure: ReportedFailure
  let symptom: Symptom
  let steps: [InjectedFault]
  /// Nil unless the failure comes from `stoat shrink`.
  let shrinking: ShrinkResult?
  /// The Stoat command that shows the failure again.
  let command: String
  private let script: Result<PikaScript, ScriptRefusal>
  /// Nil without a script.
  private(set) var trial: StandaloneTrial?
  /// The run whose status and logs the report has; nil if those are the original run's.
  private var evidence: StandaloneRun?
  private var status: String?
  /// By their paths in the report's directory. A log that could not be read has no text.
  private(set) var logs: [(name: String, text: String?)]
  /// It owns the directories of its runs.
  private(set) var runner: StandaloneRunner?

  package init(_ failure: ReportedFailure, command: String, shrinking: ShrinkResult? = nil) {
    (self.failure, self.command, self.shrinking) = (failure, command, shrinking)
    logs = Self.logs(of: failure, in: nil)
    let (run, plan) = (failure.run, failure.plan)
    let faults = try? Paths.text(of: RunDirectory(existing: failure.evidence.directory).faults)
    let steps = InjectedFault.all(
      in: run, of: plan, evidence: StepEvidence(faultsFile: faults ?? ""))
    let symptom = Symptom(failure)
    (self.symptom, self.steps) = (symptom, steps)
    let release = BrokerRelease(numbersIn: run.identity.systemVersion)
    script = Result { () throws(ScriptRefusal) in
      guard !run.identity.isOwnBroker else { throw ScriptRefusal("the broker is not RabbitMQ") }
      if failure.isDocumented { throw ScriptRefusal("RabbitMQ documents this loss; it is no bug") }
      return try PikaScript(
        Self.title(of: symptom, after: steps), of: plan, checking: failure.queues, steps: steps,
        symptom: symptom,
        defaults: .suiting(
          SystemDescription(name: "rabbitmq", version: run.identity.systemVersion, settings: [])),
        enablesKhepri: run.metadataStore == .khepri && release.defaultStore != .khepri)
    }
    trial = (try? script.get()).map {
      StandaloneTrial($0, nodes: plan.nodes.count, settings: settings)
    }
  }

  private static func title(of symptom: Symptom, after steps: [InjectedFault]) -> String {
    let causes = steps.compactMap(\.cause).reversed().uniqued().reversed().map(\.self)
    if causes.isEmpty { return symptom.headline + " without any fault" }
    return symptom.headline + " after "
      + (causes.count > 3 ? "several faults" : Readable.list(causes))
  }

  package var title: String { Self.title(of: symptom, after: steps) }
  /// Whether the script showed the bug in most runs, and its control did not.
  package var isConfirmed: Bool { trial?.isConfirmed == true }
  var omissions: [String] { (try? script.get())?.omissions ?? [] }
  var behaviourNote: String? { (try? script.get())?.behaviourNote }
  var hasStatus: Bool { status != nil }
  /// What the script said about the bug, in the run whose logs the report has.
  var observation: String? {
    if case .showedBug(let text)? = evidence?.outcome { text } else { nil }
  }

  private var output: String? {
    evidence.flatMap { try? Paths.text(of: $0.directory + "/output.txt") }
  }
  /// Such as `pika 1.2.0`, which run.sh prints first.
  var client: String? { output?.textLines.first }

  var settings: [NodeSetting] {
    trial?.settings ?? NodeSetting.all(of: failure.plan.cluster, store: failure.run.metadataStore)
  }

  /// Whether there is a reproduction, and what its runs showed.
  package var verdict: [String] {
    guard case .failure(let refusal) = script else { return trial?.sentences ?? [] }
    return ["There is no reproduction without Stoat, because \(refusal.reason)."]
  }

  /// Runs the reproduction. Without one, it starts a cluster only for its status.
  package mutating func verify(with runner: StandaloneRunner, tell: (String) -> Void) async {
    self.runner = runner
    await trial?.perform(with: runner, tell: tell)
    evidence = trial?.runs.first(where: \.showedBug)
    if evidence != nil { logs = Self.logs(of: failure, in: evidence) }
    var source = evidence ?? trial?.runs.first ?? trial?.runsAtDefaults.first
    if trial == nil {
      tell("starting a cluster for its status")
      let files = StandaloneFiles(nodes: failure.plan.nodes.count, script: "", settings: settings)
      source = await runner.run([(files, false)])[0]
    }
    status = source.flatMap { try? Paths.text(of: $0.directory + "/status.txt") }
  }

  private var redaction: Redaction {
    // Each server script is in the folder sbin of its installation.
    let servers = [failure.run.setting("server"), runner?.installation.serverScript]
    let known: [String?] =
      servers.map { $0?.cut(atLast: "/")?.before.cut(atLast: "/")?.before } + [
        failure.evidence.directory, failure.run.identity.directory, runner?.scratch,
        failure.evidence.result.clusterDirectory, runner?.installation.erlangRoot,
      ]
    let directories =
      (known.compactMap(\.self) + logs.compactMap(\.text).compactMap(Redaction.runDirectory))
    return Redaction(hiding: directories.filter { !$0.hasBytePrefix("/usr/") })
  }

  private static func logs(
    of failure: ReportedFailure, in standalone: StandaloneRun?
  ) -> [(name: String, text: String?)] {
    failure.plan.nodes.map { node in
      let lines =
        standalone.map { LogFile.lines(of: "\($0.directory)/log/rabbit@\(node).log") }
        ?? failure.evidence.brokerLog(of: node)
      return ("logs/\(node).txt", lines?.joined(separator: "\n"))
    }
  }

  /// The page alone. Its links begin with `folder`, and it has none if that is nil.
  package func page(linkingTo folder: String?) -> [UInt8] {
    redaction.apply(to: ReportPage(self, folder: folder).document.markdown)
  }

  /// Writes the page, the reproduction, the configuration, the status and the logs.
  package func write(to directory: String) throws {
    try RunDirectory.makeDirectories(directory + "/logs")
    // An earlier report may have had more files.
    let own =
      ["run.sh", "reproduce.py", "status.txt", "output.txt", NodeModule.failpoint.fileName]
      + (1...9).map { "logs/n\($0).txt" }
    for name in own { unlink("\(directory)/\(name)") }
    let optional: [(name: String, text: String?)] = [
      ("status.txt", status), ("output.txt", output),
    ]
    let quoted: [(name: String, text: String)] = (logs + optional).compactMap { name, text in
      text.map { (name, $0) }
    }
    for (name, text) in quoted + (trial == nil ? settings.files : []) {
      try SmallFile.replace("\(directory)/\(name)", with: redaction.apply(to: text))
    }
    try trial?.files.write(to: directory)
    try SmallFile.replace("\(directory)/\(Self.pageName)", with: page(linkingTo: ""))
  }
}
