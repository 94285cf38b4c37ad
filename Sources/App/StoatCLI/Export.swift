import Planning
import ArgumentParser
import Evidence
import Program
import CanonicalJSON
import Environment
import Harness
import HistoryFormats
import Judging
import Operations
import RunFiles
import Store

/// `stoat export`: writes a history as JSONL or as Jepsen EDN.
struct Export: ParsableCommand {
  enum Format: String, ExpressibleByArgument, CaseIterable {
    case jsonl
    case edn

    init?(argument: String) { self.init(rawValue: argument.lowercased()) }
  }

  private static let standardOutputs = ["/dev/stdout", "/dev/fd/1", "/proc/self/fd/1"]

  static let configuration = CommandConfiguration(
    commandName: "export",
    abstract: "Convert a history to JSONL or Jepsen EDN.",
    discussion: """
      JSONL has one event per line and keeps every event, but not the traces of \
      replicas. Jepsen EDN has one operation per line and \
      covers one queue: unless --queue selects one, each queue is written to its own file, with \
      the queue's name added to the file name. stoat check reads both formats. The EDN of a \
      dead-letter queue has dequeues without enqueues, which Jepsen's total-queue checker reports \
      as invalid.

      Example:
        stoat export runs/latest history.jsonl
        stoat export runs/latest history.edn
      """)

  @Argument(help: "A run directory, a bundle or a history file; - is standard input.")
  var path: String

  @Argument(help: "The file to write; it must not exist.")
  var output: String

  @Option(help: "The output format. (default: edn if the file name ends in .edn, otherwise jsonl)")
  var format: Format?

  @Option(
    help: """
      The queue to export as EDN: its name, or its queue type if that is unique. (default: all \
      queues, one file each)
      """)
  var queue: String?

  @Flag(
    help: "Export the readable part of a truncated history. The copy is not marked as truncated.")
  var partial = false

  func validate() throws {
    if queue != nil, chosen != .edn { throw ValidationError("--queue needs --format edn") }
    if output == "-" {
      throw ValidationError("- is not a file name: use /dev/stdout to write to a pipe")
    }
  }

  /// The format that was asked for, or that the name of the file has.
  private var chosen: Format { format ?? (Self.hasEDNSuffix(output) ? .edn : .jsonl) }

  func run() throws {
    let input = try HistoryArgument(path)
    do {
      try write(input)
    } catch {
      let failure = CommandFailure(error)
      throw CommandFailure(failure.status, input.naming(failure.message))
    }
  }

  private func write(_ input: HistoryArgument) throws {
    let file = input.isRun ? RunDirectory(existing: input.location).history : input.location
    let reader = try HistoryFile.open(file, acceptsStream: !input.isRun)
    let ending = try reader.forEach { _ in }
    if !ending.isComplete {
      let problem = input.naming("\(reader.path) is incomplete: \(ending)")
      guard partial else {
        throw CommandFailure(ExitStatus.corrupt, problem + " (--partial exports the readable part)")
      }
      Terminal.complain(problem)
    }
    let targets = try targets(reader.header.queues)
    for queue in targets.compactMap(\.queue) {
      if queue.isStream {
        throw CommandFailure.usage(
          "Jepsen's queue format cannot hold the stream \(queue.name): export JSONL, or choose "
            + "another --queue"
        )
      }
      if queue.isRoutingTemplate {
        Terminal.complain("the EDN of \(queue.name) omits its bindings and routed messages")
      } else if queue.isChurnTemplate {
        Terminal.complain("the EDN of \(queue.name) omits the churned queues and their messages")
      }
    }
    let plan = try TestPlan(of: reader, at: file)
    let check = HistoryCheck(path: file, reader: reader, plan: plan)
    let needsTraces =
      check.isTraced && reader.header.queues.contains { $0.kind == .quorum }
      || plan?.queues.contains { $0.required.contains(.stateMachineSafety) } == true
    if needsTraces {
      Terminal.complain(
        "warning: the export omits the traces that state-machine-safety needs, so its quorum "
          + "queues will not check as valid; stoat bundle keeps the whole run")
    }
    let results = chosen == .edn && reader.imported == nil ? try? check.judged().run.queues : nil
    for (output, queue) in targets {
      if let queue {
        let mayDrop = plan?.mayDrop(from: queue.id) ?? false
        // Of all violations, only a message that was never delivered is sure to show in EDN.
        let result = results?.first { $0.description.id == queue.id }
        let hidesViolation = result?.verdict == .invalid && result?.count(.lost) ?? 0 == 0
        if hidesViolation {
          Terminal.complain("warning: the EDN of \(queue.name) may not show why it is invalid")
        }
        _ = try HistoryFile.export(
          reader, of: queue.id, toJepsen: output, mayDrop: mayDrop,
          lacksEvidence: hidesViolation || needsTraces && queue.kind == .quorum)
        // On standard output the name would become the last line of the history.
        if !Self.standardOutputs.contains(output) { Terminal.say(output) }
      } else {
        let embedded =
          needsTraces ? try requiringTraces(plan, in: reader) : embedding(plan, in: reader)
        _ = try HistoryFile.export(reader, toLines: output, plan: embedded)
      }
    }
  }

  /// A plan under which the export is unknown without the traces.
  private func requiringTraces(_ plan: TestPlan?, in reader: HistoryReader) throws -> JSONValue {
    var plan =
      plan.flatMap { $0.application == nil ? $0 : nil } ?? PlanOptions.demands(on: reader.header)
    plan.queues.apply(
      RequirementChange(kind: .quorum, guarantee: .stateMachineSafety, isRequired: true))
    let line = HistoryLines.line(of: reader.header, promisesEnd: true, plan: plan.json)
    guard line.count <= HistoryLines.maximumLineBytes else {
      throw CommandFailure.usage(
        "the plan is too large for the header of an export; use stoat bundle")
    }
    return plan.json
  }

  /// The plan for the header of a JSONL export; nil if a check does not need it or cannot use it.
  private func embedding(_ plan: TestPlan?, in reader: HistoryReader) -> JSONValue? {
    guard let plan else { return nil }
    // The plan's net tick time bounds what a fault excuses.
    let boundsFaults = !plan.schedule.steps.isEmpty && plan.application == nil
    guard boundsFaults || plan.isNeededToCheckHistory || changesVerdict(plan, of: reader) else {
      return nil
    }
    let line = HistoryLines.line(of: reader.header, promisesEnd: true, plan: plan.json)
    if plan.application == nil, line.count <= HistoryLines.maximumLineBytes { return plan.json }
    let files = plan.application == nil ? "plan.json" : "plan.json and apps/"
    Terminal.complain(
      "the export omits what the plan allows: to check it, keep it beside the run's \(files)")
    return nil
  }

  /// Whether a check without the plan would judge a queue or the run differently.
  private func changesVerdict(_ plan: TestPlan, of reader: HistoryReader) -> Bool {
    let verdicts = [plan, nil].map { plan in
      let judged = try? HistoryCheck(path: reader.path, reader: reader, plan: plan).judged()
      return judged.map { [$0.verdict] + $0.run.queues.map(\.verdict) }
    }
    return verdicts[0] != verdicts[1]
  }

  /// The files to write and the queue of each; no queue for all events.
  private func targets(
    _ queues: [QueueDescription]
  ) throws -> [(output: String, queue: QueueDescription?)] {
    guard chosen == .edn else { return [(output, nil)] }
    if let queue {
      guard let found = Self.find(queue, among: queues) else {
        let names = queues.map(\.name)
        throw CommandFailure.usage(
          "there is no queue \(queue) in \(path)\(NearestName.suggestion(for: queue, among: names))"
            + "; its queues are \(names.joined(separator: ", "))")
      }
      return [(output, found)]
    }
    if queues.isEmpty { throw CommandFailure.usage("\(path) has no queue") }
    if queues.count == 1 { return [(output, queues[0])] }
    return queues.map { (Self.name(output, $0), $0) }
  }

  /// The queue with this name, or else the only one that has it in another case or as its type.
  private static func find(_ name: String, among queues: [QueueDescription]) -> QueueDescription? {
    if let exact = queues.first(where: { $0.name == name }) { return exact }
    let kind = QueueKind(written: name)
    let similar = queues.filter { $0.name.lowercased() == name.lowercased() || $0.kind == kind }
    return similar.count == 1 ? similar[0] : nil
  }

  private static func hasEDNSuffix(_ path: String) -> Bool {
    path.cut(atLast: ".")?.after.lowercased() == "edn"
  }

  /// `out.edn` and the queue `a/b` give `out.a-b.edn`.
  private static func name(_ output: String, _ queue: QueueDescription) -> String {
    let part = queue.name.utf8.map { $0 == UInt8(ascii: "/") || $0 == 0 ? UInt8(ascii: "-") : $0 }
    let stem = output.utf8.dropLast(hasEDNSuffix(output) ? 4 : 0)
    return "\(String(decoding: stem, as: UTF8.self)).\(String(decoding: part, as: UTF8.self)).edn"
  }
}
