import Environment
import Harness
package import Judging

/// The bugs of the track record whose signs a finding has.
package struct KnownMatch: Hashable, Sendable {
  /// What follows from any bug that leaves a queue stuck.
  private static let stalls = TrialFinding.symptoms + [Guarantee.noOrphans.rawValue]
  /// What is explained by crashes, and not by a bug's symptoms.
  private static let errors = [Guarantee.cleanLogs, .noInternalErrors].map(\.rawValue)

  /// The most specific first.
  package private(set) var bugs: [KnownBug]
  /// The most specific one of each queue.
  package private(set) var causes: [KnownBug] = []
  /// The part of the finding that none of them explains.
  private var unexplained: String?
  /// The bugs that fit its symptom, version and faults, whether or not it has their signs.
  package private(set) var leads: [KnownBug]
  private(set) var byQueue: [QueueCause] = []

  /// `holds` says whether the run met a condition at any time, and `explains` whether it has the
  /// evidence of a bug. If `isCombined`, each violated guarantee may have a bug of its own.
  init(
    _ finding: TrialFinding, version: String, isCombined: Bool = false,
    holds: (KnownBug.Condition) -> Bool, explains: (KnownBug) -> Bool
  ) {
    // A bad return value has no broker frame, so only the reason identifies it.
    let sites = [finding.signature.crashSite, finding.crash?.frame, finding.crash?.reason]
      .compactMap(\.self)
    let fitting = KnownBug.labelled.filter { bug in
      guard bug.affects(version), bug.conditions.allSatisfy(holds) else { return false }
      if let site = bug.crashSite { return sites.contains { $0.contains(site) } }
      // Bindings are the same for all queue types.
      let fitsType =
        bug.symptoms == [.routing] || [nil, bug.queueType].contains(finding.signature.queueType)
      // A stall or a partition does not explain a loss beside it.
      return fitsType
        && (bug.symptoms + bug.consequences).contains { symptom in
          finding.symptom.guarantee == symptom.rawValue
            || (finding.isOnlyStall && finding.others.contains(symptom.rawValue))
            || (isCombined && finding.signatures.contains { $0.guarantee == symptom.rawValue })
        }
    }
    func rank(_ bug: KnownBug) -> Int {
      bug.crashSite == nil ? bug.conditions.count + bug.signs.count : .max
    }
    leads = fitting.sorted { rank($0) > rank($1) }
    bugs = leads.filter(explains)
    causes = isCombined ? Self.needed(bugs, for: finding) : Array(bugs.prefix(1))
    // A replica that has diverged can crash in its state machine.
    let crashesByDivergence =
      finding.crash?.frame.hasPrefix("rabbit_fifo") == true
      && bugs.contains { $0.symptoms.contains(.stateMachineSafety) }
    let explained = bugs.flatMap { $0.symptoms + $0.consequences }.map(\.rawValue)
    // A known crash beside another bug is no evidence about a stall.
    let hasOwnSigns = isCombined && bugs.contains { $0.crashSite == nil }
    let canStall = bugs.contains { $0.canStall && !(hasOwnSigns && $0.crashSite != nil) }
    let implied = canStall ? Self.stalls : Self.errors
    if !sites.isEmpty, !crashesByDivergence, bugs.allSatisfy({ $0.crashSite == nil }) {
      unexplained = "The crash"
    } else if !finding.isOnlySymptomOfCrash, bugs.allSatisfy({ $0.crashSite != nil }),
      !explained.contains(finding.symptom.guarantee)
    {
      unexplained = "The violation of " + finding.symptom.guarantee
    } else if let other = finding.signatures.map(\.guarantee).first(where: {
      !explained.contains($0) && !implied.contains($0)
    }) {
      unexplained = "The violation of " + other
    } else if finding.hasErrorWithoutCrash,
      !explained.contains(Guarantee.noInternalErrors.rawValue)
    {
      unexplained = "The violation of " + Guarantee.noInternalErrors.rawValue
    }
  }

  /// Whether a bug, if a finding has it, is taken to explain the violations of a guarantee.
  static func covers(_ bug: KnownBug, _ guarantee: String) -> Bool {
    (bug.symptoms + bug.consequences).contains { $0.rawValue == guarantee }
      || bug.canStall && stalls.contains(guarantee) && !errors.contains(guarantee)
  }

  /// The first bug, and each further one that explains a guarantee which those before it do not, or
  /// only some of its violations.
  private static func needed(_ bugs: [KnownBug], for finding: TrialFinding) -> [KnownBug] {
    // A crash can stall a queue, but the signs of another bug say more about that.
    let ordered = bugs.filter { $0.crashSite == nil } + bugs
    let first = finding.signatures.compactMap { one in ordered.first { covers($0, one.guarantee) } }
    return bugs.filter { $0 == bugs.first || first.contains($0) || $0.sharesViolations }
  }

  /// Whether known bugs explain all of the finding.
  package var isComplete: Bool { !bugs.isEmpty && unexplained == nil }

  /// Puts first the leads that have evidence, although they do not explain all of the finding.
  mutating func preferLeads(where hasEvidence: (KnownBug) -> Bool) {
    leads = (bugs + leads.filter(hasEvidence) + leads).uniqued()
  }

  /// The match of a queue that stalls because this one's does. `rest` is that of its other
  /// violations. Nil unless known bugs explain both.
  func passingOnStall(beside rest: KnownMatch?) -> KnownMatch? {
    let stalling = causes.filter(\.canStall)
    guard isComplete, !stalling.isEmpty, rest?.isComplete != false else { return nil }
    var passed = rest ?? self
    passed.causes = (stalling + (rest?.causes ?? [])).uniqued()
    passed.bugs = (stalling + (rest?.bugs ?? [])).uniqued()
    return passed
  }

  /// A finding of several queues is known only if each of them is, possibly by another bug.
  mutating func divide(among queues: [(name: String, match: KnownMatch)]) {
    byQueue = queues.map { name, match in
      QueueCause(
        queue: name, bugNames: match.causes.map(\.scenario).uniqued(),
        isExplained: match.isComplete)
    }
    let open = queues.filter { !$0.match.isComplete }.map(\.name)
    if open.isEmpty, !queues.isEmpty {
      causes = queues.flatMap(\.match.causes).uniqued()
      (bugs, unexplained) = ((bugs + causes).uniqued(), nil)
    } else if isComplete, !open.isEmpty {
      unexplained = "The failure of " + open.joined(separator: ", ")
    }
  }

  package var text: String {
    if bugs.isEmpty {
      let lead = leads.first.map { " It resembles \($0.reference), but lacks its signs." }
      return "Track record: no known match." + (lead ?? "")
    }
    return "Track record: matches " + bugs.map(\.reference).joined(separator: "; or ")
      + (unexplained.map { ". \($0) has no known match." } ?? ".")
  }
}
