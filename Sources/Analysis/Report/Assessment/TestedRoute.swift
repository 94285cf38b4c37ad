import Configurations
import Features
import Harness
import Judging
import Operations

/// Which way to quorum queues the runs of an assessment speak for.
struct TestedRoute {
  private let assessment: Assessment
  private let version: String
  private let store: MetadataStore?
  /// Today's version, if the quorum queues ran on another.
  private let origin: String?

  init(_ assessment: Assessment) {
    self.assessment = assessment
    let version = assessment.version(of: .quorum) ?? ""
    let today =
      assessment.kinds.filter { !$0.usesMajority }.compactMap(assessment.version).first
      ?? assessment.migration.survey?.version
    let isSame =
      today.flatMap(BrokerRelease.init(_:)).flatMap { BrokerRelease(version)?.matches($0) } ?? true
    self.version = Readable.printable(version)
    origin = isSame ? nil : today.map(Readable.printable)
    store =
      assessment.scenarios.flatMap { $0.results(of: .quorum) }.compactMap(\.run.metadataStore)
      .first
  }

  /// Such as `in a new cluster of 4.2.5 with Khepri`.
  var place: String {
    (origin == nil ? "on " : "in a new cluster of ") + version
      + (store.map { " with " + $0.rawValue } ?? "")
  }

  /// What the recommendation does not cover.
  var limits: String {
    guard let origin else {
      let upgrade = assessment.upgradedVersion.map { "a rolling upgrade to \($0) was tested, but " }
      let scope = (upgrade ?? "") + "the conversion of your queues was not tested."
      let bugs = MoveEvidence(assessment).lossBugs.map(\.scenario)
      if bugs.isEmpty { return Readable.sentence(scope) }
      return Readable.sentence(scope)
        + " \(version) has known bugs that lose messages of quorum queues "
        + "(\(bugs.joined(separator: ", "))), although these runs did not show them."
    }
    var risks: [String] = []
    let bugs = KnownBug.quorumLosses(on: [origin], upgrading: true).map(\.scenario)
    if !bugs.isEmpty {
      let names = bugs.joined(separator: ", ")
      risks.append("exposes quorum queues to the known loss bugs of \(origin) (\(names))")
    }
    if store == .khepri, BrokerRelease(origin)?.defaultStore == .mnesia {
      risks.append("keeps Mnesia until you enable Khepri")
    }
    return "Neither the move of your messages nor an upgrade in place was tested."
      + (risks.isEmpty ? "" : " An upgrade in place \(Readable.list(risks)).")
  }
}
