package import Harness
import Operations
import SystemControl

/// What the runs of quorum queues must include before a move can be recommended.
package struct MoveEvidence: Sendable {
  package static let partitions: [FaultKind] = [.isolate, .bridge, .ring, .oneWay, .cutLink]

  /// The known bugs that lose messages on a version that the quorum queues ran on.
  package let lossBugs: [KnownBug]
  /// What is missing, such as `a partition`; empty if nothing is.
  package private(set) var gaps: [String] = []

  package init(_ assessment: Assessment) {
    // The scenario of a bug has its own queues, so its faults say nothing about the user's.
    let runs = assessment.measured.flatMap { $0.results(of: .quorum) }.map(\.run)
    let faults = runs.flatMap(\.faultCourses).filter(\.isProved).compactMap {
      FaultKind(rawValue: $0.step.name)
    }
    if !faults.contains(where: \.killsProcess) { gaps.append("the crash of a node") }
    if !faults.contains(where: Self.partitions.contains) { gaps.append("a partition") }
    let upgrade = assessment.upgradedVersion
    let versions = [assessment.version(of: .quorum), upgrade].compactMap(\.self)
    lossBugs = KnownBug.quorumLosses(on: versions, upgrading: upgrade != nil)
    for bug in lossBugs
    where !assessment.scenarios.contains(where: { $0.bug == bug && !$0.results.isEmpty }) {
      gaps.append("the known loss bug \(bug.scenario)")
    }
  }

  /// Why no move can be recommended; nil if the evidence is complete.
  package var shortfall: String? {
    gaps.isEmpty ? nil : "quorum queues have yet to be tested with " + Readable.list(gaps)
  }
}

extension Assessment {
  /// The version to which a run upgraded the nodes of the quorum queues; nil if none did.
  package var upgradedVersion: String? {
    let upgraded = scenarios.flatMap { $0.results(of: .quorum) }.map(\.run).first { run in
      run.faultCourses.contains { $0.isProved && $0.step.name == FaultKind.upgrade.rawValue }
    }
    return upgraded?.setting(SettingKey.upgradedTo.rawValue).map { String($0.prefix { $0 != " " }) }
  }

  /// What keeps the standard set from answering whether to move; nil if nothing does. A selection
  /// of scenarios does not claim to answer that, and neither did version 1 of the record.
  package var missingEvidence: String? {
    guard formatVersion > 1, isRabbitMQ, !isSelection, kinds.contains(.quorum) else { return nil }
    return MoveEvidence(self).shortfall
  }
}
