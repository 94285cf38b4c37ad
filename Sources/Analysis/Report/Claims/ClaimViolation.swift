import Environment
import Features
import Harness
package import Judging
package import Operations

/// The claims that one cause violated in one column of a `ClaimTable`.
package struct ClaimViolation: Hashable, Sendable {
  /// A run that shows it.
  package struct Sighting: Hashable, Sendable {
    package let scenario: String
    package let link: String?

    package init(scenario: String, link: String?) {
      self.scenario = scenario
      self.link = link
    }
  }

  package let column: ClaimTable.Column
  /// The most serious first.
  package let claims: [Claim]
  /// Nil if the run did not record one.
  package let cause: ViolationCause?
  /// What happened, as clauses.
  package var details: [String] = []
  package var sightings: [Sighting] = []
  /// Set if an earlier night saw it.
  package var night: String?

  /// `claims` must not be empty.
  package init(of claims: [Claim], by kind: QueueKind, on system: String, cause: ViolationCause?) {
    precondition(!claims.isEmpty, "a violation is of a claim")
    column = ClaimTable.Column(broker: BrokerName(system), kind: kind)
    self.claims = (claims.filter(\.isAboutLoss) + claims.filter(\.risksLoss) + claims).uniqued()
    self.cause = cause
  }

  static func all(in runs: [ClaimRun]) -> [ClaimViolation] {
    let found = runs.flatMap { run in
      run.results.filter { $0.status == .violated }.map {
        (run: run, result: $0, cause: run.cause(of: $0))
      }
    }
    let groups = found.grouped { run, result, cause in
      [run.system, result.kind.rawValue, cause?.kind.rawValue, cause?.lead] + (cause?.bugs ?? [])
        // Unexplained failures of different scenarios may have different causes.
        + [cause?.kind ?? .unexplained == .unexplained ? run.scenario : nil]
    }
    return groups.map { same in
      var violation = ClaimViolation(
        of: same.map(\.result.claim), by: same[0].result.kind, on: same[0].run.system,
        cause: same[0].cause)
      let ordered = violation.claims.compactMap { claim in same.first { $0.result.claim == claim } }
      violation.details = ordered.filter { !$0.result.claim.isRule }.map(\.result.detail).uniqued()
      violation.sightings = (ordered + same).grouped(by: \.run.scenario).map {
        Sighting(scenario: $0[0].run.scenario, link: $0[0].run.link(to: $0[0].result))
      }
      return violation
    }
  }

  /// The known bugs that explain it.
  package var bugs: [KnownBug] {
    (cause?.bugs ?? []).compactMap { KnownBug.named($0, on: column.broker.version) }
  }

  /// Whether it, or its cause, can lose confirmed messages.
  package var risksLoss: Bool { claims[0].risksLoss || !losingBugs.isEmpty }

  var losingBugs: [KnownBug] { bugs.filter { $0.symptoms.contains(.atLeastOnce) } }

  /// The first release in which all of its bugs that have a fix are fixed.
  package var fixedVersion: String? { Self.fixedVersion(of: [self]) }

  private static func fixedVersion(of violations: [ClaimViolation]) -> String? {
    violations.flatMap { one in one.bugs.compactMap { $0.fix(after: one.column.broker.version) } }
      .max { BrokerRelease(numbersIn: $0) < BrokerRelease(numbersIn: $1) }
  }
}

extension ClaimViolation {
  /// What it means for a user, as sentences.
  package var consequence: String {
    let loss =
      claims[0].risksLoss || !risksLoss ? "" : " Its cause can also lose confirmed messages."
    return claims[0].consequence + loss
  }

  /// The cause, the fixed version and the report: one line for each bug.
  package var causeLines: [RichText] {
    switch cause?.kind {
    case .documented?:
      let text =
        "Cause: RabbitMQ documents this for \(column.typeName) queues under such faults"
      return [.text(text + " (") + RichText(joining: documentation, separator: " and ") + ")."]
    case .knownBug? where !bugs.isEmpty: return bugs.map(line)
    case .knownBug?: return [.text("Cause: a known bug. " + (cause?.lead ?? ""))]
    case .unexplained?:
      let lead = cause?.lead ?? "It matches no documented behaviour and no known bug."
      return [.text("Cause: unexplained. " + lead)]
    case nil: return ["Cause: not recorded."]
    }
  }

  private var documentation: [RichText] {
    let pages =
      switch column.kind {
      case .mirrored: ["partitions", "ha"]
      case .stream: ["streams"]
      case .plain, .quorum: ["confirms"]
      }
    return pages.map {
      let address = VendorPromise.address(of: $0, hasMirroredQueues: column.kind == .mirrored)
      return .link(address, to: address)
    }
  }

  private func line(about bug: KnownBug) -> RichText {
    let fix =
      bug.fix(after: column.broker.version).map { "Fixed in \($0)" } ?? "No release has a fix"
    let upstream = bug.links.last.map { address -> RichText in
      let name = address.split(separator: "/").suffix(3).joined(separator: "/")
      return " (" + .link(name, to: address) + ")"
    }
    return .text("Cause: the known bug \(bug.scenario). \(bug.title). ") + .strong(fix)
      + (upstream ?? "") + ". Report: " + .code(bug.report) + " in Stoat's manual."
  }

  /// What removes the cause, as a clause in the imperative.
  package var remedy: String {
    switch cause?.kind {
    case .documented?:
      return column.kind == .stream
        ? "protect a majority of the nodes against a common power loss"
        : "replace \(column.typeName) queues with quorum queues"
    case .knownBug? where !bugs.isEmpty:
      return Self.remedies(ofBugsIn: [self]).joined(separator: ", and ")
    default:
      let failure = night.map { "the failure that night \($0) saw" } ?? "the failure"
      return "find the cause of \(failure) in \(sightings.first?.scenario ?? "the run")"
    }
  }

  /// The remedies of several violations, with one upgrade for all known bugs of a version.
  package static func remedies(of violations: [ClaimViolation]) -> [String] {
    let known = violations.filter { $0.cause?.kind == .knownBug && !$0.bugs.isEmpty }
    let shared = remedies(ofBugsIn: known)
    return violations.flatMap { known.contains($0) ? shared : [$0.remedy] }.uniqued()
  }

  private static func remedies(ofBugsIn violations: [ClaimViolation]) -> [String] {
    let upgrades = violations.grouped(by: \.column.broker.version).compactMap { same in
      fixedVersion(of: same)
        .map { "upgrade to RabbitMQ \($0) or later" + same[0].mirroringNote(for: $0) }
    }
    func unfixed(_ bugs: (ClaimViolation) -> [KnownBug]) -> [String] {
      violations.flatMap { violation in
        bugs(violation).filter { $0.fix(after: violation.column.broker.version) == nil }
      }.map(\.scenario)
    }
    var names = (unfixed(\.losingBugs) + unfixed(\.bugs)).uniqued()
    guard !names.isEmpty else { return upgrades }
    let verb = names.count == 1 ? "has" : "have"
    if names.count > 3 { names = names.prefix(2) + ["\(names.count - 2) more bugs"] }
    return upgrades + ["read what triggers \(Readable.list(names)), which \(verb) no fix yet"]
  }

  private func mirroringNote(for version: String) -> String {
    let releases = [column.broker.version, version].map { BrokerRelease(numbersIn: $0) }
    return releases.map { $0.has(.mirroredQueues) } == [true, false]
      ? ", which has no mirrored queues" : ""
  }

  /// The cause in a few words, such as `the known bug outdated-ack, fixed in 4.3.3`.
  var briefCause: String {
    switch cause?.kind {
    case .documented?: return "as RabbitMQ documents"
    case .knownBug? where !bugs.isEmpty:
      let shown = (losingBugs.isEmpty ? bugs : losingBugs).map { bug in
        bug.scenario + ", "
          + (bug.fix(after: column.broker.version).map { "fixed in \($0)" } ?? "no fixed release")
      }
      return "known bug " + shown.joined(separator: "; ")
    case .knownBug?: return "a known bug"
    default: return "cause unknown"
    }
  }

  /// The consequence, then what happened where, then the cause.
  var lines: [RichText] {
    let places = sightings.prefix(5).map { RichText.link($0.scenario, to: $0.link) }
    let subject = "\(Readable.sentence(column.typeName)) queues on \(column.broker.text)"
    let seen = night.map { "Night \($0) saw it in " } ?? "Seen in "
    let more = sightings.count > places.count ? " and \(sightings.count - places.count) more" : ""
    return [
      .strong(consequence) + .text(" \(subject) violated \(Readable.list(claims.map(\.name)))."),
      .text(seen) + RichText(joining: places, separator: "; ")
        + .text("\(more): \(details.prefix(3).joined(separator: "; "))."),
    ] + causeLines
  }
}
