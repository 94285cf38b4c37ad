import Environment
import Features
package import Harness
import Operations
package import Record

/// Checks that the cluster is whole at the end of a run, where its partition mode promises that.
///
/// It needs the plan and the polls of the nodes. A late recovery is no violation. All queues get
/// the same finding. O(n); definitions are in docs/reference/guarantees.md.
///
/// A node that is down also gets the boot deadline. A recovery that needed a restart by Stoat gives
/// unknown. Khepri is assumed with `--khepri` and from RabbitMQ 4.2 on.
package struct ClusterRecovery: RecordChecker {
  /// The name on the command line.
  package static let name = "cluster-recovery"
  /// What it judges.
  package static let guarantees: [Guarantee] = [.clusterRecovers]

  private enum Conclusion {
    case held
    case violated(Witness)
    case untested(String)
    /// The cluster is broken, and need not recover without an operator.
    case excused(String)
    case unknown(String)
  }

  private let header: HistoryHeader
  private let criteria: Criteria
  private var vacuity: VacuityGuard
  private var condition: ClusterCondition?
  private let shared: Analyses
  /// When the drain ended; until then the nodes are polled.
  private var lastPoll: Instant?
  private var drainAttempts = 0
  /// A node that the harness restarted after the last fault.
  private var restarted: NodeID?

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    var checker = ClusterRecovery(header: record.header, criteria: record.criteria, shared: shared)
    for entry in record.timeline { checker.observe(entry.event) }
    return checker.report
  }

  private init(header: HistoryHeader, criteria: Criteria, shared: Analyses) {
    (self.header, self.criteria, self.shared) = (header, criteria, shared)
    // Recovery does not depend on traffic.
    var unconditional = criteria
    unconditional.minimumConfirmed = 0
    vacuity = VacuityGuard(criteria: unconditional)
    condition = criteria.liveness.map { ClusterCondition($0, nodes: header.nodes) }
  }

  private mutating func observe(_ event: TimedEvent) {
    vacuity.observe(event.event)
    switch event.event {
    case .fault:
      condition?.observe(event)
      restarted = nil
    case .broker(let found):
      condition?.observe(event)
      if found.kind == .bootRetried { restarted = found.node }
      if found.kind == .drained || found.kind == .undrained {
        lastPoll = event.at
        drainAttempts += 1
      }

    default: break
    }
  }

  private var report: CheckerReport {
    var log = ViolationLog(limit: criteria.witnessLimit)
    var untested: String?
    var doubt: String?
    var exemptions: [ExemptionCount] = []
    switch conclusion {
    case .held: break
    case .violated(let witness): log.add(witness)
    case .untested(let reason): untested = reason
    case .excused(let reason):
      untested = reason
      exemptions.add(.manualRecovery, hasEvidence: false)
    case .unknown(let reason): doubt = reason
    }
    let findings = header.queues.map { queue in
      vacuity.finding(
        .clusterRecovers, of: queue.id, log, confirmed: 0,
        exercises: [Exercise(.drainAttempts, drainAttempts)], untested: untested, doubt: doubt
      ).exempting(exemptions, under: criteria.rules)
    }
    return CheckerReport(findings: findings, measures: [])
  }

  private var conclusion: Conclusion {
    guard let plan = criteria.liveness, let condition else {
      return .untested("the plan of the run is not known")
    }
    guard condition.isPolled, let end = lastPoll else {
      return .untested("the nodes were not polled until the end")
    }
    if condition.faults.lastEvent == nil { return .untested("no fault was injected") }
    // The history does not show whether the run's own undo succeeded, unless the cluster is whole.
    if condition.faults.outlastsRun || (condition.faults.isActive && !condition.isWhole) {
      return .untested("no step of the scenario ended the last fault")
    }
    guard let outageStart = condition.outageStart else {
      guard let restarted else { return .held }
      return .unknown("the cluster was whole only after Stoat had restarted \(restarted)")
    }
    if !condition.faults.gone.isEmpty {
      return .untested("recovery may need a node that was killed forever")
    }
    if let excuse = excuse(for: condition, plan.cluster) { return .excused(excuse) }
    let isPartition = condition.partitionStart != nil
    let start = condition.partitionStart ?? outageStart
    let deadline = isPartition ? plan.partitionDeadline : plan.rejoinDeadline
    guard end - start >= deadline else {
      return .untested(
        "the run ended before the cluster's \(deadline.roundedText) to recover had passed")
    }
    if let late = shared.lag.doubt(
      from: start, to: end, unseen: deadline / 4, ignoring: deadline / 4)
    {
      return .unknown("the cluster was not whole at the end, but \(late)")
    }
    let symptom: LivenessSymptom = isPartition ? .partitioned : .nodeDown
    let mode = usesKhepri(condition) ? "Khepri" : plan.cluster.partitionHandling.rawValue
    let text =
      " under \(mode): \(condition.diagnosis), "
      + "for \((end - start).roundedText) with no fault in force (limit \(deadline.roundedText))"
    return .violated(Witness(symptom, text, from: start, to: end))
  }

  /// Khepri is the default from 4.2 on, and only Mnesia reports partitions.
  private func usesKhepri(_ condition: ClusterCondition) -> Bool {
    !condition.hasReportedPartition && criteria.usesKhepri(on: header.system)
  }

  /// Why the cluster need not recover by itself; nil if it must.
  private func excuse(for condition: ClusterCondition, _ cluster: ClusterPlan) -> String? {
    let faults = condition.faults
    if faults.includes(where: \.damagesDisk) {
      return "a node whose disk failed or was erased may need an operator"
    }
    if usesKhepri(condition) { return nil }
    let healsItself: Bool =
      switch cluster.partitionHandling {
      case .autoheal: true
      // A suspended node cannot notice that it was in a minority.
      case .pauseMinority: !faults.includes { $0 == .pause }
      case .pauseIfAllDown:
        cluster.configuration.settings.contains {
          $0.key.hasSuffix("pause_if_all_down.recover") && $0.value == "autoheal"
        }
      case .ignore: false
      }
    let maySplit =
      criteria.rules.recordsEffects
      ? shared.effects.only(Exemption.manualRecovery.causes).occur(from: .always)
      : faults.includes(where: \.maySplitCluster)
    let mayBePartitioned =
      condition.hasReportedPartition || maySplit || faults.includes { $0.has(.resemblesPartition) }
    if healsItself || !mayBePartitioned { return nil }
    return "\(cluster.partitionHandling.rawValue) does not promise to end this partition"
  }
}

extension Criteria {
  func usesKhepri(on system: String) -> Bool {
    guard let release = BrokerRelease(ofSystem: system) else { return false }
    return enablesKhepri || release.defaultStore == .khepri
  }
}
