import Harness
import Operations

extension CheckerReport {
  /// Removes what a checker of queues concluded about the contents of streams.
  mutating func omitQueueRules(for streams: [QueueDescription]) {
    for stream in streams {
      findings.removeAll {
        $0.queue == stream.id
          && (!$0.guarantee.applies(to: stream)
            || Guarantee.ofStreamContents.contains($0.guarantee))
      }
      if findings.contains(where: { $0.queue == stream.id }) { continue }
      measures.removeAll { $0.queue == stream.id }
      totals.removeAll { $0.queue == stream.id }
      accounts.removeAll { $0.queue == stream.id }
    }
  }

  /// What counts of an added checker's report: its findings, without its measures, which could
  /// take the place of built-in ones. Throws if a finding is not the checker's to make, or could
  /// not be read back from results.json.
  func confined(
    to guarantees: [Guarantee], queues: [QueueDescription], witnessLimit: Int
  ) throws(CheckerFailure) -> CheckerReport {
    let known = Set(queues.map(\.id))
    var kept: [Finding] = []
    for var finding in findings {
      let name = finding.guarantee.rawValue
      guard guarantees.contains(finding.guarantee) else {
        throw CheckerFailure("it reported on \(name), which is not among its guarantees")
      }
      guard known.contains(finding.queue) else {
        throw CheckerFailure("it reported on queue \(finding.queue), which is not in the history")
      }
      guard finding.violations >= 0, finding.exercises.allSatisfy({ $0.count >= 0 }) else {
        throw CheckerFailure("it reported a negative count for \(name)")
      }
      guard finding.judgement != .held || finding.violations == 0 else {
        throw CheckerFailure("it reported that \(name) held, but counted violations")
      }
      finding.witnesses = Array(finding.witnesses.prefix(witnessLimit))
      kept.append(finding)
    }
    return CheckerReport(findings: kept, measures: [])
  }
}
