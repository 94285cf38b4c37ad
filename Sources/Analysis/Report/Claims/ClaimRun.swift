import Environment
import Harness
package import Judging
package import Operations

/// What one run contributes to a `ClaimTable`.
package struct ClaimRun: Hashable, Sendable {
  /// The figures of one queue type.
  package struct Figures: Hashable, Sendable {
    package var kind: QueueKind
    package var confirmed = 0
    /// Nil if the run cannot tell.
    package var lost: Int?
    package var duplicated = 0
    package var outage: Duration?
    package var linearizable: LinearizabilityAnswer?

    package init(_ kind: QueueKind) { self.kind = kind }
  }

  /// Broker and version, as files store them.
  package var system: String
  /// The scenario, with the options that distinguish it from other runs.
  package var scenario: String
  /// Runs with equal values had the same plan, apart from their queue types. Nil for a run that
  /// was selected by its result, and so must not be compared.
  package var plan: String?
  /// The URL of its report: empty for the page that shows the table, and nil if there is none.
  package var link: String?
  /// The name of each verified fault.
  package var faults: [String] = []
  package var results: [ClaimResult] = []
  package var causes: [ViolationCause] = []
  package var figures: [Figures] = []

  package init(system: String, scenario: String) {
    self.system = system
    self.scenario = scenario
  }

  /// A run that is compared only with itself.
  init(_ result: CompareResult, scenario: String? = nil, link: String?) {
    let run = result.run
    self.init(system: run.identity.system, scenario: scenario ?? run.schedule.name)
    self.link = link
    plan = "\(run.identity.directory) \(run.identity.startedAtUnixNanoseconds) \(run.identity.seed)"
    faults = run.verifiedFaultNames
    results = ClaimResult.all(in: result)
    causes = run.isImported ? [] : result.knownCauses
    figures = run.queueTypes.map { type in
      var figures = Figures(type.kind)
      figures.confirmed = type.count(.confirmed) ?? 0
      figures.lost = RunLosses(run, type.kind)?.lost
      figures.duplicated = type.count(.duplicated) ?? 0
      figures.outage = result.hostFailure == nil ? type.longestOutage : nil
      figures.linearizable = LinearizabilityAnswer(type)
      return figures
    }
  }

  var kinds: [QueueKind] { (figures.map(\.kind) + results.map(\.kind)).uniqued() }

  /// The least explained cause of a violation. A rule has that of the guarantee that checks it.
  func cause(of result: ClaimResult) -> ViolationCause? {
    let name = result.claim.isRule ? Guarantee.stateMachineSafety.rawValue : result.claim.name
    let own = causes.filter {
      $0.signature.guarantee == name && $0.signature.queueType ?? result.kind == result.kind
    }
    return ViolationCause.Kind.allCases.reversed().lazy.compactMap { kind in
      own.first { $0.kind == kind }
    }.first
  }

  /// The section of the run's report that has the evidence.
  func link(to result: ClaimResult?) -> String? {
    guard let link, !link.contains("#") else { return link }
    guard let result, result.status != .notTested else { return link + "#open" }
    if result.status == .held { return link.isEmpty ? nil : link + "#claims" }
    guard let queue = result.queue else { return link + (link.isEmpty ? "#control" : "#claims") }
    let name = result.claim.isRule ? Guarantee.stateMachineSafety.rawValue : result.claim.name
    return link + "#" + RichText.url(ofPath: PageAnchor.violation(named: name, of: queue))
  }
}

extension RunResult {
  /// Without the steps that only undo others.
  package var verifiedFaultNames: [String] {
    faultCourses.filter { $0.isProved && !$0.step.isUndo }.map(\.step.name)
  }
}

extension QueueTypeResult {
  /// The longest cluster-wide time without a confirm; nil if it was not measured.
  package var longestOutage: Duration? {
    switch figure(of: MeasureCatalogue.measure(MeasureName.longestUnavailability)) {
    case .duration(let duration)?: duration
    case .uninterrupted?: .zero
    default: nil
    }
  }
}

/// The ids of places on a run's page.
enum PageAnchor {
  /// The section about a violated guarantee of a queue.
  static func violation(_ guarantee: Guarantee, of queue: QueueDescription) -> String {
    violation(named: guarantee.rawValue, of: queue.id)
  }

  static func violation(named guarantee: String, of queue: QueueID) -> String {
    "violated-\(guarantee)-\(queue)"
  }
}
