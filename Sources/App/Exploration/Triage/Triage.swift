import Environment
import Features
import Workloads
import Harness
import HistoryFormats
import Judging
import Operations
import RunFiles
import Store

/// Makes one finding of a crash and the crashes that it caused, and looks each finding up in the
/// track record. Signatures stay as they are, because nightly stores identify findings by them.
final class Triage {
  private let run: RunResult
  private let plan: TestPlan
  private let directory: RunDirectory
  private lazy var states = StateEvidence(in: directory, of: plan.nodes)
  private lazy var streamSigns = try? StreamSigns(in: directory)
  /// The run's queues with a witness of every violation; nil if the history cannot be read.
  private lazy var fullyWitnessed: [QueueResult]? = {
    var plan = plan
    plan.criteria.witnessLimit = .max
    guard let reader = try? HistoryFile.open(directory.history),
      let judged = try? HistoryCheck(path: directory.path, reader: reader, plan: plan).judged()
    else { return nil }
    return RunResult(judged, in: directory.path, environment: [], reproduce: "").queues
  }()

  init(_ run: RunResult, plan: TestPlan, in path: String) {
    directory = RunDirectory(existing: path)
    self.run = run
    self.plan = plan
  }

  func apply(to findings: [TrialFinding]) -> [TrialFinding] {
    if run.identity.isOwnBroker || findings.isEmpty { return findings }
    let names = plan.queues.map(\.name)
    let reports = run.timeline.unexplainedCrashEvents.compactMap { CrashReport($0, queues: names) }
    return Self.grouping(findings, by: reports).map { finding in
      func match(_ queues: [String]) -> KnownMatch { self.match(finding, in: queues) }
      var matched = finding
      matched.stalls = stalls(of: finding.queues)
      matched.known = match(finding.queues)
      matched.known?.exclude(queues: finding.queues.filter { match([$0]).bugs.isEmpty })
      return matched
    }
  }

  /// A bug matches only if its conditions precede the symptom; otherwise it is a lead.
  private func match(_ finding: TrialFinding, in queues: [String]) -> KnownMatch {
    let version = run.identity.systemVersion
    let anyTime = KnownMatch(finding, version: version) {
      holds($0, for: queues, crash: finding.crash, by: .never)
    }
    if anyTime.bugs.isEmpty { return anyTime }
    let times = times(of: finding, in: queues)
    var inTime = KnownMatch(finding, version: version) {
      !times.hasLossWithoutFailure && !times.lacksDivergence
        && holds($0, for: queues, crash: finding.crash, by: times.onset)
    }
    inTime.leads = anyTime.bugs
    return inTime
  }

  private func times(of finding: TrialFinding, in names: [String]) -> SymptomTimes {
    if finding.isOnlyCrash {
      let all = plan.queues.map(\.name)
      let first = run.timeline.brokerEvents.first {
        finding.crash != nil
          && CrashReport($0.event, queues: all)?.identity == finding.crash?.identity
      }
      return SymptomTimes(crashedAt: first?.at ?? .never)
    }
    let queues = (finding.symptom.isLoss ? fullyWitnessed : nil) ?? run.queues
    return SymptomTimes(
      of: finding.symptom, in: queues.filter { names.contains($0.description.name) },
      under: run.timeline.effects)
  }

  /// A site may be a library function, so each further broker function behind it is a finding.
  private static func splitting(_ finding: TrialFinding, by all: [CrashReport]) -> [(
    finding: TrialFinding, reports: [CrashReport]
  )] {
    let reports = all.filter { finding.signature.crashSite.map($0.isAt) == true }
    let origins = reports.compactMap(\.origin)
    let further = Set(origins).subtracting(origins.prefix(1))
    var crash = TrialFinding(finding.signature, detail: finding.detail)
    crash.signature.guarantee = Guarantee.cleanLogs.rawValue
    return [(finding, reports.filter { $0.origin.map(further.contains) != true })]
      + further.sorted().map { origin in (crash, reports.filter { $0.origin == origin }) }
  }

  /// A crash is a consequence only if each of its reports is, and no client saw it.
  static func grouping(_ found: [TrialFinding], by all: [CrashReport]) -> [TrialFinding] {
    let parts = found.flatMap { splitting($0, by: all) }
    let (findings, reports) = (parts.map(\.finding), parts.map(\.reports))
    var roots = Array(findings.indices)
    for (index, effect) in findings.enumerated() where effect.isOnlyCrash && !reports[index].isEmpty
    {
      let cause = findings.indices.first { other in
        // A channel exits with the error and the stack of the queue that it called.
        let isCopy =
          effect.signature.queueType == nil
          && reports[index].first?.identity == reports[other].first?.identity
        return roots[other] != index
          && (isCopy || reports[index].allSatisfy { reports[other].contains(where: $0.follows) })
      }
      if let root = cause.map({ roots[$0] }) { roots = roots.map { $0 == index ? root : $0 } }
    }
    return findings.indices.filter { roots[$0] == $0 }.map { root in
      var finding = findings[root]
      finding.crash = reports[root].first
      finding.crashIdentities = Set(
        findings.indices.filter { roots[$0] == root }.flatMap { reports[$0].map(\.identity) })
      finding.consequences = findings.indices.filter { roots[$0] == root && $0 != root }.map {
        findings[$0].signature
      }
      return finding
    }
  }

  private func stalls(of names: [String]) -> Set<LivenessSymptom> {
    let queues = run.queues.filter { names.contains($0.description.name) }
    return Set(queues.compactMap { $0.finding(.progress)?.witnesses.first?.symptom })
  }

  private func tracesAllow(_ divergence: MeasureKey, in names: [String]) -> Bool {
    let queues = run.queues.filter { names.contains($0.description.name) }
    return queues.isEmpty
      || queues.contains { queue in
        let judgement = queue.finding(.stateMachineSafety)?.judgement
        return queue.count(divergence) != nil || (judgement != .held && judgement != .violated)
      }
  }

  /// One for each violation; nil if they are not available.
  private func witnesses(of guarantee: Guarantee, in names: [String]) -> [Witness]? {
    func findings(of queues: [QueueResult]) -> [Finding] {
      queues.filter { names.contains($0.description.name) }.compactMap { $0.finding(guarantee) }
    }
    let isComplete = findings(of: run.queues).allSatisfy { $0.witnesses.count >= $0.violations }
    return (isComplete ? run.queues : fullyWitnessed).map { findings(of: $0).flatMap(\.witnesses) }
  }

  private func holds(
    _ condition: KnownBug.Condition, for names: [String], crash: CrashReport?, by onset: Instant
  ) -> Bool {
    let queues = plan.queues.filter { names.contains($0.name) }
    let faults = run.faultCourses.filter { $0.began.map { $0 <= onset } ?? false }.compactMap {
      FaultKind(rawValue: $0.step.name)
    }
    switch condition {
    case .fault(let kind): return faults.contains(kind)
    case .nodeFailure: return faults.contains { $0.interruptsNode || $0.disconnectsPeers }
    case .partition: return faults.contains { $0.disconnectsPeers }
    case .secondPartition: return faults.count { $0.disconnectsPeers } > 1
    case .leaderChange:
      if run.timeline.effects?.only([.leaderMoved]).occur(from: .always, to: onset) == false {
        return false
      }
      let leaders = run.timeline.brokerEvents.map(\.event).filter { $0.kind == .leader }
      return queues.contains { queue in
        Set(leaders.filter { $0.queue == queue.id }.compactMap(\.node)).count > 1
      }
    case .queueDeletion:
      return plan.queues.contains {
        $0.requirements.concern(.queueLifecycle) && crash?.entry.contains($0.name) == true
      }
    case .khepri: return run.metadataStore == .khepri
    case .pauseMinority:
      return plan.cluster.partitionHandling == .pauseMinority && run.metadataStore != .khepri
    case .singleActiveConsumer: return queues.contains { $0.deliversToOneConsumer }
    case .manyConsumers:
      let consumers = (plan.clients ?? []).map(\.description).filter { $0.role == .consumer }
      return queues.contains { queue in consumers.count { $0.queue == queue.id } > 32 }
    case .nodeWithoutReplica:
      return queues.allSatisfy { $0.groupSize > 0 && $0.groupSize < plan.cluster.nodes }
    case .crashReason(let text): return crash?.hasInReason(text) == true
    case .noCrash: return crash == nil
    case .outdatedAck:
      let results = run.queues.filter { names.contains($0.description.name) }
      return !results.isEmpty && results.allSatisfy(\.failedByOutdatedAck)
    case .divergentCommands: return tracesAllow(.firstDifferentCommand, in: names)
    case .divergentStates: return tracesAllow(.firstDifferentState, in: names)
    case .state(let sign):
      return queues.isEmpty || queues.contains { states.allows(sign, in: $0.id) }
    case .requiredState(let sign): return queues.contains { states.has(sign, in: $0.id) }
    case .lateConfirms:
      guard let lost = witnesses(of: .atLeastOnce, in: names), let streamSigns else { return false }
      return lost.compactMap(\.message).allSatisfy(streamSigns.confirmedLate.contains)
    case .skipAtSubscription:
      guard let skips = witnesses(of: .noSkips, in: names), let streamSigns else { return false }
      return skips.map(\.to).allSatisfy(streamSigns.firstDeliveries.contains)
    case .stall(let symptoms): return !stalls(of: names).isDisjoint(with: symptoms)
    }
  }
}

extension TrialFinding {
  /// The signature, with the innermost broker frame as its crash site.
  var title: String {
    var shown = signature
    shown.crashSite = crash?.frame ?? signature.crashSite
    return shown.text
  }

  /// What happened and whether it is known, as sentences.
  var explanation: [String] { account + [known?.text].compactMap(\.self) }

  /// What happened, as sentences.
  var account: [String] {
    let caused = consequences.map {
      ($0.queueType == nil ? "a channel in " : "") + ($0.crashSite ?? "")
    }
    return [
      isOnlyCrash && crash != nil ? nil : detail,
      crash.map { "\($0.frame) crashed with the reason \($0.reason)." },
      caused.isEmpty ? nil : "Crashes that followed from it: \(Readable.list(caused)).",
    ].compactMap(\.self)
  }
}

extension QueueResult {
  /// Such an ack explains other violations only if a leader then lacked committed entries.
  var failedByOutdatedAck: Bool {
    let found = finding(.stateMachineSafety)?.witnesses.map(\.raftFailure) ?? []
    return found.compactMap(\.self) == [.lostCommit, .outdatedAck]
      || found == [.outdatedAck] && deciding.filter(violates) == [.stateMachineSafety]
  }
}
