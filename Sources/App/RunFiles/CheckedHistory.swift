import Program
import CanonicalJSON
import Environment
package import Harness
package import Judging
import Operations
import Store

/// A history that was judged, and the report of the run that it is of.
package struct CheckedHistory {
  /// The history.
  package let check: HistoryCheck
  /// What came of it.
  package let judged: Judged
  /// The directory of the control run inside the run, and what came of that; nil if there is none.
  package private(set) var control: (path: String, judged: Judged)?
  /// The same as a report tells it, with the control run if there was one.
  package let result: CompareResult

  /// Judges a history without a plan, by the default demands, of queues with a policy for what is
  /// given back; nil for what their kinds declare.
  package init(
    ofHistory path: String, requeuePolicy: RequeuePolicy? = nil,
    functionNames: [String: String] = [:]
  ) throws {
    var check = try HistoryCheck(ofHistory: path, functionNames: functionNames)
    check.requeuePolicy = requeuePolicy
    self.check = check
    judged = try check.judged()
    result = CompareResult(run: Self.result(judged, path))
  }

  /// Judges a stored run, and the control inside it if there is one. What only the run itself could
  /// tell is taken from `before`, its earlier result.
  package init(
    ofDirectory path: String, updating before: CompareResult? = nil,
    requeuePolicy: RequeuePolicy? = nil
  ) throws {
    var control: RunResult?
    if let nested = try HistoryCheck.control(of: path) {
      let judged = try nested.judged()
      self.control = (nested.path, judged)
      control = Self.result(judged, nested.path)
    }
    var check = try HistoryCheck(ofDirectory: path)
    check.requeuePolicy = requeuePolicy
    self.check = check
    judged = try check.judged()
    var run = Self.result(judged, path)
    if let before {
      run.inherit(before.run)
      if let earlier = before.control { control?.inherit(earlier) }
    }
    result = CompareResult(control: control, run: run)
  }

  private static func result(_ judged: Judged, _ path: String) -> RunResult {
    var result = RunResult(judged, in: path, reproduce: "\(ProgramName.quoted) check \(path)")
    // A plan does not show whether Stoat set the cluster up, or attached to it.
    result.recordedChanges =
      (try? StoredResults.read(in: RunDirectory(existing: path)))?.run.changes ?? []
    return result
  }
}

extension RunResult {
  /// The result of a run whose files are in a directory; who it was follows from the history.
  package init(
    _ judged: Judged, in directory: String, environment: [EnvironmentSetting] = [],
    reproduce: String
  ) {
    let (plan, header) = (judged.plan, judged.header)
    let system = header.system.fields(separatedBy: " ", maxSplits: 1)
    self.init(
      judged,
      identity: RunIdentity(
        name: plan.name, seed: plan.seed, systemName: system.first ?? header.system,
        systemVersion: system.count > 1 ? system[1] : "", directory: directory,
        planDigest: plan.digest, startedAtUnixNanoseconds: header.originUnixNanoseconds,
        duration: judged.length),
      environment: environment, reproduce: reproduce)
    let history = RunDirectory(existing: directory).history
    identity.historyDigest = (try? FileDigest.text(of: history)) ?? ""
  }
}
