import Environment
import Features
import Workloads
package import Harness
package import Judging
import Operations
import Store

/// Makes one finding of a crash and the crashes that it caused, and looks each finding up in the
/// track record. Signatures stay as they are, because nightly stores identify findings by them.
package struct Triage {
  /// The log has the clock of its host, which may differ a little.
  private static let clockSkew = Duration.seconds(2)
  /// With so many crashes of one node, the history may lack further ones.
  private static let manyCrashes = 20
  private static let loss = Guarantee.atLeastOnce.rawValue

  private let run: RunResult
  private let plan: TestPlan
  private let evidence: BugEvidence
  private let datedCrashes: [(at: Instant, report: CrashReport)]

  package init(_ run: RunResult, plan: TestPlan, in path: String) {
    evidence = BugEvidence(run, plan: plan, in: RunDirectory(existing: path))
    self.run = run
    self.plan = plan
    let names = plan.queues.map(\.name)
    datedCrashes = run.timeline.brokerEvents.compactMap { record in
      CrashReport(record.event, queues: names).map { (record.at, $0) }
    }
  }

  package func apply(to findings: [TrialFinding]) -> [TrialFinding] {
    if run.identity.isOwnBroker || findings.isEmpty { return findings }
    let names = plan.queues.map(\.name)
    let reports = run.timeline.unexplainedCrashRecords.compactMap {
      CrashReport($0.event, queues: names)
    }
    let described = Self.grouping(findings, by: reports).map { finding in
      var described = finding
      described.crash = finding.crash ?? crashBehind(finding)
      described.stalls = stalls(of: finding.queues)
      described.hasErrorWithoutCrash = hasErrorWithoutCrash(described)
      return described
    }
    return described.map { finding in
      var matched = finding
      var known = match(finding, in: finding.queues)
      known.divide(among: finding.queues.map { ($0, match(finding, in: $0, among: described)) })
      if !known.isComplete {
        known.preferLeads { bug in
          !bug.signs.isEmpty
            && bug.signs.allSatisfy { evidence.shows($0, in: finding.queues) { _ in true } }
        }
      }
      matched.known = known
      return matched
    }
  }

  /// The bug that stalls one queue also explains the stalls that this causes in another.
  private func match(_ finding: TrialFinding, in name: String, among all: [TrialFinding])
    -> KnownMatch
  {
    let own = part(of: finding, in: name)
    let direct = match(own, in: [name])
    if direct.isComplete { return direct }
    for other in evidence.queues(stalling: name) {
      guard let stalled = all.first(where: { $0.queues.contains(other) }) else { continue }
      let cause = match(part(of: stalled, in: other), in: [other])
      let rest = own.withoutStalls.map { match($0, in: [name]) }
      if let passed = cause.passingOnStall(beside: rest) { return passed }
    }
    return direct
  }

  /// The part of a finding that concerns one queue. Generated queues can meet different bugs.
  private func part(of finding: TrialFinding, in name: String) -> TrialFinding {
    guard run.hasBehaviours, let queue = run.queues.first(where: { $0.description.name == name })
    else { return finding }
    var own = finding
    let violated = queue.findings.filter { $0.judgement == .violated }.map(\.guarantee.rawValue)
    (own.queues, own.stalls) = ([name], stalls(of: [name]))
    own.others.removeAll { !violated.contains($0) }
    if !violated.contains(own.signature.guarantee), !own.others.isEmpty {
      own.signature.guarantee = own.others.removeFirst()
    }
    if evidence.hasTracedLoss(in: [name]), !violated.contains(Self.loss) {
      own.others.append(Self.loss)
    }
    // Different bugs can crash at one site.
    let crashes = datedCrashes.map(\.report).filter { $0.concerns(name) }
    own.crash = crashes.first { finding.signature.crashSite.map($0.isAt) == true } ?? own.crash
    own.hasErrorWithoutCrash = hasErrorWithoutCrash(own)
    return own
  }

  /// A bug matches only if its conditions precede the symptom, and the run shows its signs. A
  /// generated queue can meet several, so there each has to account only for its own symptoms.
  private func match(_ finding: TrialFinding, in queues: [String]) -> KnownMatch {
    let isCombined = run.hasBehaviours
    let countsTracedLoss =
      isCombined && queues.count == 1 && finding.signatures.contains { $0.guarantee == Self.loss }
    return KnownMatch(finding, version: run.identity.systemVersion, isCombined: isCombined) {
      holds($0, for: queues, crash: finding.crash, by: .never)
    } explains: { bug in
      func concerns(_ guarantee: Guarantee) -> Bool {
        !isCombined || KnownMatch.covers(bug, guarantee.rawValue)
          || guarantee == .noInternalErrors && bug.crashSite != nil
          || guarantee == .cleanLogs && finding.crash == nil
      }
      let onset = onset(of: finding, in: queues, concerns: concerns)
      return bug.conditions.allSatisfy { holds($0, for: queues, crash: finding.crash, by: onset) }
        && bug.signs.allSatisfy { evidence.shows($0, in: queues, concerns: concerns) }
        && (!concerns(.progress) || allStalls(of: queues).allSatisfy(bug.mayCause))
        && (bug.canHideMessages || bug.signs.contains(.mixedSettlements)
          || !evidence.hidesLoss(in: queues))
        && (!evidence.hasTracedLoss(in: queues)
          || countsTracedLoss && !(concerns(.atLeastOnce) && bug.signs.isEmpty))
        && !(bug.symptoms.contains(.atLeastOnce) && !bug.canBreakQueue
          && evidence.hasReordering(in: queues))
    }
  }

  /// By when the first violation had occurred.
  private func onset(of finding: TrialFinding, in names: [String], concerns: (Guarantee) -> Bool)
    -> Instant
  {
    guard !finding.isOnlySymptomOfCrash else {
      let first = datedCrashes.first { $0.report.identity == finding.crash?.identity }
      return first.map { $0.at + Self.clockSkew } ?? .never
    }
    // Linearizability dates a loss even in a queue that was never drained. A divergence has the
    // time of its entry, which may precede its cause.
    let undated: [Guarantee] = [.stateMachineSafety, .cleanLogs]
    return run.queues.filter { names.contains($0.description.name) }.flatMap { queue in
      (queue.deciding + [.linearizableFIFO]).filter {
        !undated.contains($0) && concerns($0) && queue.violates($0)
      }
      .flatMap { queue.finding($0)?.witnesses ?? [] }
    }.map(\.to).min() ?? .never
  }

  /// Once a crash of its state machine has broken a queue for good, requests to it time out.
  private func hasErrorWithoutCrash(_ finding: TrialFinding) -> Bool {
    func violates(_ guarantee: Guarantee) -> Bool {
      finding.signatures.contains { $0.guarantee == guarantee.rawValue }
    }
    guard violates(.noInternalErrors) else { return false }
    let isBroken = finding.crash?.frame.hasPrefix("rabbit_fifo") == true && violates(.eventualDrain)
    let fatal = datedCrashes.first { isBroken && $0.report.identity == finding.crash?.identity }
    let errors = evidence.internalErrors(in: finding.queues).filter { $0.at < fatal?.at ?? .never }
    return crashes(at: errors).contains([])
  }

  /// The crash that its node logged at each internal error or logged problem of a finding, if that
  /// is the same for all.
  private func crashBehind(_ finding: TrialFinding) -> CrashReport? {
    var moments: [(node: NodeID, at: Instant)] = []
    if finding.signature.guarantee == Guarantee.cleanLogs.rawValue {
      for record in run.timeline.brokerEvents where record.event.isLoggedProblem {
        if let node = record.event.node { moments.append((node, record.at)) }
      }
    }
    if finding.isOnlySymptomOfCrash { moments += evidence.internalErrors(in: finding.queues) }
    return Self.commonCrash(in: crashes(at: moments), of: finding.queues)
  }

  /// A crash that each list has. That of another queue is the last choice, because a queue that
  /// crashes again and again coincides with every error.
  static func commonCrash(in lists: [[CrashReport]], of queues: [String]) -> CrashReport? {
    let common = (lists.first ?? []).filter { crash in
      lists.allSatisfy { $0.contains { $0.identity == crash.identity } }
    }
    return common.first { !$0.concernsOnlyQueues(otherThan: queues) } ?? common.first
  }

  /// The crashes at each moment. A history keeps only the first ones of a node, so moments after
  /// those are left out.
  private func crashes(at moments: [(node: NodeID, at: Instant)]) -> [[CrashReport]] {
    moments.compactMap { node, at in
      let own = datedCrashes.filter { $0.report.node == node }
      let near = own.filter { $0.at <= at + Self.clockSkew && at <= $0.at + Self.clockSkew }
      let isBeyondLog = own.count >= Self.manyCrashes && own.allSatisfy { $0.at < at }
      return isBeyondLog ? nil : near.map(\.report)
    }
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

  private func allStalls(of names: [String]) -> [LivenessSymptom] {
    run.queues.filter { names.contains($0.description.name) }
      .flatMap { $0.finding(.progress)?.witnesses ?? [] }.compactMap(\.symptom)
  }

  private func stalls(of names: [String]) -> Set<LivenessSymptom> {
    let queues = run.queues.filter { names.contains($0.description.name) }
    return Set(queues.compactMap { $0.finding(.progress)?.witnesses.first?.symptom })
  }

  private func hasChangedLeader(_ queue: QueuePlan, by onset: Instant) -> Bool {
    if run.timeline.effects?.only([.leaderMoved]).occur(from: .always, to: onset) == false {
      return false
    }
    let events = run.timeline.brokerEvents
    let polled = events.map(\.event).filter { $0.kind == .leader && $0.queue == queue.id }
    // Polls miss a leader that is killed within seconds. Stopping the cluster elects further ones.
    let end = min(onset, events.last?.at ?? .always)
    let elected = evidence.elections(of: queue.name).filter { $0.at <= end }
    return Set(polled.compactMap(\.node) + elected.map(\.node)).count > 1
  }

  func holds(
    _ condition: KnownBug.Condition, for names: [String], crash: CrashReport?, by onset: Instant
  ) -> Bool {
    let queues = plan.queues.filter { names.contains($0.name) }
    // What goes wrong in a queue can show in its dead-letter queue.
    let sources = queues.compactMap { plan.source(ofDeadLetters: $0.id) }
    let faults = run.faultCourses.filter { $0.began.map { $0 <= onset } ?? false }.compactMap {
      FaultKind(rawValue: $0.step.name)
    }
    func stormHas(_ effects: [FaultEffect]) -> Bool {
      run.hasStorms
        && (queues + sources).contains { queue in
          evidence.effects(on: queue.id).only(effects).during(from: .always, to: onset)
            .contains(where: \.isOfStorm)
        }
    }
    switch condition {
    case .nodeFailure where stormHas([.linkCut, .processCrashed]),
      .nodeFailureOrBusyLink where stormHas(.disturbances), .partition where stormHas([.linkCut]),
      .queueRestart where stormHas(.failures):
      return true
    case .fault(let kind): return faults.contains(kind)
    case .nodeFailure: return faults.contains { $0.interruptsNode || $0.disconnectsPeers }
    case .nodeFailureOrBusyLink:
      if holds(.nodeFailure, for: names, crash: crash, by: onset) { return true }
      return plan.cluster.distributionBuffer != nil
        && (faults.contains(.slowLinks) || evidence.busyLinks.contains { $0.from <= onset })
    case .partition: return faults.contains { $0.disconnectsPeers }
    case .secondPartition: return faults.count { $0.disconnectsPeers } > 1
    case .leaderChange: return queues.contains { hasChangedLeader($0, by: onset) }
    case .queueDeletion:
      return plan.queues.contains {
        $0.requirements.concern(.queueLifecycle) && crash?.entry.contains($0.name) == true
      }
    case .khepri: return run.metadataStore == .khepri
    case .pauseMinority:
      return plan.cluster.partitionHandling == .pauseMinority && run.metadataStore != .khepri
    case .singleActiveConsumer: return (queues + sources).contains { $0.deliversToOneConsumer }
    case .manyConsumers: return queues.contains { evidence.consumers(of: $0) > 32 }
    case .nodeWithoutReplica:
      return faults.contains(.removeMember)
        || queues.allSatisfy { $0.groupSize > 0 && $0.groupSize < plan.cluster.nodes }
    case .queueRestart:
      return faults.contains {
        $0.interruptsNode || $0.disconnectsPeers || [.transferLeader, .drain].contains($0)
      }
    case .fewMembers: return queues.contains { (1...2).contains($0.groupSize) }
    case .behaviours: return queues.contains { $0.usage != nil }
    case .transactions: return queues.contains { !plan.transactionalPublishers(of: $0.id).isEmpty }
    case .priorities: return queues.contains { $0.usage?.marks.priorities ?? 0 > 1 }
    case .resubscriptions:
      return (queues + sources).contains {
        $0.usage?.behaviours.contains { ["resubscriptions", "cancels"].contains($0.name) } == true
      }
    case .redeclares:
      return (queues + sources).contains { $0.usage?.redeclareInterval ?? .zero > .zero }
    case .crashReason(let text): return crash?.hasInReason(text) == true
    // In a generated queue, a crash needs a bug of its own.
    case .noCrash: return crash == nil || run.hasBehaviours
    case .stall(let symptoms): return !stalls(of: names).isDisjoint(with: symptoms)
    }
  }
}

extension BrokerEvent {
  fileprivate var isLoggedProblem: Bool {
    if case .log(.matched)? = evidence { true } else { false }
  }
}

extension TrialFinding {
  /// Whether a crash can be all that is behind it.
  package var isOnlySymptomOfCrash: Bool {
    [Guarantee.cleanLogs, .noInternalErrors].map(\.rawValue).contains(signature.guarantee)
  }

  /// The signature, with the innermost broker frame as its crash site.
  package var title: String {
    var shown = signature
    shown.crashSite = crash?.frame ?? signature.crashSite
    return shown.text
  }

  /// What happened and whether it is known, as sentences.
  package var explanation: [String] { account + [known?.text].compactMap(\.self) }

  /// What happened, as sentences.
  package var account: [String] {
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
