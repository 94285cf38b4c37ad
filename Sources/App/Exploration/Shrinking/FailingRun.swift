import Diagnosis
import Planning
import Program
import Environment
import Execution
import Generation
import Harness
package import Judging
package import Operations
import Store

/// A stored run that shows the failure.
package struct FailingRun: Sendable {
  package let directory: String
  package let result: CompareResult
  let plan: TestPlan

  /// Reads the plan of a run whose results are at hand.
  package init(_ result: CompareResult, in directory: String) throws {
    self.directory = directory
    self.result = result
    plan = try PlanFile.read(directory)
  }

  init(in directory: String) throws {
    let text = try Paths.text(of: RunDirectory(existing: directory).results)
    try self.init(ResultsFile.read(text), in: directory)
  }

  /// Its findings, with their crashes and known matches.
  package var triaged: DraftResult {
    var found = DraftResult(result)
    found.findings = Triage(result.run, plan: plan, in: directory).apply(to: found.findings)
    return found
  }

  /// The violations of the target's guarantee; none if the simulator found a broken invariant.
  func violations(of target: ShrinkTarget) -> [Finding] {
    let kind = target.signature.queueType
    return result.run.queues.filter { kind == nil || $0.kind == kind }.flatMap(\.findings).filter {
      $0.judgement == .violated && $0.guarantee.rawValue == target.signature.guarantee
    }
  }

  /// When and where the steps began.
  var steps: [ShrinkObservation.Step] {
    let start = result.run.timeline.loadBegan
    var steps: [ShrinkObservation.Step] = []
    for course in result.run.faultCourses {
      let began = result.run.timeline.faults.first {
        $0.event.fault == course.step.id && $0.event.stage == .began
      }
      guard let began else { continue }
      let nodes = began.event.nodes.isEmpty ? course.nodes : began.event.nodes
      let index = Int(course.step.id.rawValue)
      steps.append(ShrinkObservation.Step(index: index, began: began.at - start, nodes: nodes))
    }
    return steps
  }

  func observation(of target: ShrinkTarget) -> ShrinkObservation {
    var observation = ShrinkObservation(steps: steps)
    observation.failingKind = target.signature.queueType
    if let crash = target.crash {
      // `clean-logs` fails for every queue and for any crash, so it tells neither when nor where.
      let names = plan.queues.map(\.name)
      for record in result.run.timeline.brokerEvents {
        guard let report = CrashReport(record.event, queues: names),
          report.identity == crash.identity
        else { continue }
        let time = record.at - result.run.timeline.loadBegan
        observation.violationTime = min(time, observation.violationTime ?? time)
        observation.failingGroups += plan.queues.filter { report.concerns($0.name) }.map {
          plan.group(of: $0.id).id
        }
      }
      observation.isCrash = true
      return observation
    }
    let found = violations(of: target)
    // The witness of a loss is its publish, which precedes the fault that loses it.
    let ends = found.filter { $0.guarantee != .atLeastOnce }.flatMap(\.witnesses).map(\.to)
    observation.violationTime = ends.min().map { $0 - result.run.timeline.loadBegan }
    if !plan.groups.isEmpty {
      let named =
        target.isPerQueue ? [] : target.finding(among: DraftResult(result).findings)?.queues ?? []
      // An allowed loss in one group must not stand in for the proved loss in another.
      let counted = RunFindings(result, for: .search).violations.filter {
        $0.exemption == nil && $0.signature.withoutCrashSite == target.signature.withoutCrashSite
      }.compactMap(\.queue)
      let failing =
        counted.isEmpty
        ? found.map(\.queue) : plan.queues.filter { counted.contains($0.name) }.map(\.id)
      let queues = failing + plan.queues.filter { named.contains($0.name) }.map(\.id)
      observation.failingGroups = queues.map { plan.group(of: $0).id }
    }
    return observation
  }
}

extension FailingRun {
  package func brokerLog(of node: NodeID) -> [String]? {
    LogFile.brokerLog(of: node, in: directory).flatMap(lines(ofLog:))
  }

  func logFiles(of node: NodeID) -> [String] { LogFile.paths(of: node, in: directory) }

  /// The log of a shared cluster may begin with earlier runs, whose lines are left out.
  func lines(ofLog path: String) -> [String]? {
    let start = result.clusterDirectory.map { _ in result.run.identity.startedAtUnixNanoseconds }
    return LogFile.lines(of: path).map { LogFile.lines($0, since: start) }
  }
}
