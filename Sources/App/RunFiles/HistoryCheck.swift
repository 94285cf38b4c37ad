import Checkers
import CanonicalJSON
package import Applications
import Planning
import Program
import Environment
package import Harness
import HistoryFormats
package import Judging
import Operations
package import Store
import Workloads

/// A history in a file and, if it is that of a run, the run's plan: what a judge needs.
///
/// Nothing is decided here: the file is read once and `HistoryJudge` says what came out.
package struct HistoryCheck {
  /// Where the run or the history is, as it was given.
  package let path: String
  package let reader: HistoryReader
  let plan: TestPlan?
  /// Where the queues put what is given back; nil for what the plan says, or their kinds declare.
  package var requeuePolicy: RequeuePolicy?
  package var rules = RulesVersion.current

  /// A check of the run in a directory, with its plan.
  package init(ofDirectory path: String) throws {
    let run = try StoredRun(RunDirectory(existing: path))
    self.init(path: path, reader: run.reader, plan: run.plan)
  }

  /// A check of the control run inside the run in a directory; nil if there is none.
  package static func control(of path: String) throws -> HistoryCheck? {
    let nested = RunDirectory(existing: path + "/control")
    guard (try? SmallFile.read(nested.plan)) != nil else { return nil }
    return try HistoryCheck(ofDirectory: nested.path)
  }

  /// A check of a history of any format, in a file, in a pipe or on standard input (`-`).
  /// `functionNames` renames the `:f` of a Jepsen history's operations.
  package init(ofHistory path: String, functionNames: [String: String] = [:]) throws {
    let reader = try HistoryFile.open(path, acceptsStream: true, functionNames: functionNames)
    self.init(path: path, reader: reader, plan: try TestPlan(of: reader, at: path))
  }

  /// A check of a history whose plan is `plan`; of one whose plan nobody knows if that is nil.
  package init(path: String, reader: HistoryReader, plan: TestPlan?) {
    self.path = path
    self.reader = reader
    self.plan = plan
  }

  /// Explains that the header's unknown `system` selected the default rules; nil if it did not.
  package var unknownSystemNote: String? {
    guard plan == nil, !SystemLabel(reader.header.system).isKnown else { return nil }
    return "the header names the unknown system \"\(reader.header.system.prefix(80))\", so the "
      + "history is checked like one of Stoat's own runs, which needs acks, queues confirmed empty "
      + "and enough confirmed messages; a history converted from Jepsen EDN needs a \"system\" "
      + "that begins with \"\(SystemLabel.imported)\""
  }

  /// What every checker makes of it, by the plan; without one by the default demands.
  package func judged() throws -> Judged {
    let plan = plan ?? PlanOptions.demands(on: reader.header)
    return try judged(by: plan, checkers: CheckerSuite.all)
  }

  /// As `judged()`, with the outcome of each message; nil if Stoat's workload ran.
  package func judgedApplication() throws -> (judged: Judged, losses: ApplicationLosses)? {
    guard var plan, plan.application != nil else { return nil }
    plan.criteria.rules = Rules(rules)
    let losses = try attributeLosses(under: plan).losses
    return (try judged(by: plan, checkers: CheckerSuite.all, losses: losses), losses)
  }

  /// What chosen checkers make of it; where there is no plan one confirmed message is enough.
  package func judged(for choices: [CheckerChoice]) throws -> Judged {
    let checkers = CheckerSuite.all.filter { checker in
      choices.contains { $0.checkers.contains { $0 == checker } }
    }
    if let plan { return try judged(by: plan, checkers: checkers, measuresLatency: false) }
    var plan = PlanOptions.demands(on: reader.header)
    plan.criteria = ImportedKnowledge.criteria
    return try judged(by: plan, checkers: checkers, measuresLatency: false)
  }

  /// Where the other files of the run are.
  var directory: RunDirectory {
    Paths.isDirectory(path) ? RunDirectory(existing: path) : RunDirectory(containing: path)
  }

  /// What is asked of the queues of a history without faults whose plan nobody knows.
  private var requirementsIfCalm: [Requirements]? {
    if plan != nil { return nil }
    return PlanOptions.demands(on: reader.header, isFaulted: false).queues.map(\.requirements)
  }

  private func read<Value>(_ path: String, by codec: JSONCodec<Value>) throws -> Value {
    let text = try Paths.text(of: path)
    do {
      return try codec.read(JSONReader(JSONValue(parsing: text), path: "$"))
    } catch {
      throw PlanError(description: "\(path): \(error)")
    }
  }

  private func judged(
    by plan: TestPlan, checkers: [any CheckerIdentity.Type], measuresLatency: Bool = true,
    losses: ApplicationLosses? = nil
  ) throws -> Judged {
    var plan = plan
    plan.criteria.rules = Rules(rules)
    if let requeuePolicy { plan.criteria.requeuePolicy = requeuePolicy }
    if let spec { plan.criteria.enablesKhepri = spec.system.usesKhepri }
    if isTraced { plan.criteria.traces = try directory.readTraces(of: plan) }
    if self.plan != nil, Paths.isFile(directory.storage) {
      plan.criteria.storage = try read(directory.storage, by: ReplicaStorage.fileCodec)
    }
    if self.plan != nil, Paths.isFile(directory.alarms) {
      plan.criteria.alarms = try read(directory.alarms, by: AlarmLog.codec)
    }
    let attribution =
      try losses ?? plan.application.map { _ in try attributeLosses(under: plan).losses }
    var judge = try HistoryJudge(
      plan: plan, isPlanKnown: self.plan != nil, requirementsIfCalm: requirementsIfCalm,
      header: reader.header, imported: reader.imported, checkers: checkers, attribution: attribution
    )
    if !measuresLatency { judge.omitLatency() }
    let ending = try feed(&judge)
    return judge.conclude(truncation: ending.isComplete ? nil : "\(reader.path): \(ending)")
  }

  /// Passes the history to `judge`, whose scans run on another thread.
  private func feed(_ judge: inout HistoryJudge) throws -> HistoryEnding {
    var second = judge.split()
    let ending = try reader.forEachBatch(
      updating: &second, by: { half, events in half.observe(events) },
      { events in judge.observe(events) })
    judge.join(second)
    return ending
  }
}

extension RunDirectory {
  /// A node without a trace has an empty one.
  package func readTraces(of plan: TestPlan) throws -> ReplicaTraces {
    try ReplicaTraces(of: plan, clients: plan.clients ?? []) { node in
      let path = trace(of: node.description)
      guard Paths.isFile(path) else { return [] }
      let limit = 2 * ReplicaTraces.maxBytes
      guard let bytes = try SmallFile.readIfFits(path, limit: limit) else {
        throw CommandFailure(
          ExitStatus.corrupt, "\(path): the trace is damaged: it exceeds \(limit >> 20) MiB")
      }
      guard let line = ReplicaTraces.overlongLine(in: bytes) else { return bytes }
      throw CommandFailure(
        ExitStatus.corrupt,
        "\(path):\(line): the trace is damaged: the line exceeds "
          + "\(ReplicaTraces.maxLineBytes >> 20) MiB")
    }
  }
}
