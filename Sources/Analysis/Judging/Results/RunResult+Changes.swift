package import CanonicalJSON
import Environment
package import Harness
package import SystemControl

extension RunResult {
  /// What Stoat changed about the system. Of a run without that list, only the net tick is known.
  package var changes: [SetupChange] {
    if let recordedChanges { return recordedChanges }
    if isAttached || isImported || schedule.name == PlannedSchedule.unknownName { return [] }
    return SetupChange(netTickOf: cluster).map { [$0] } ?? []
  }
}

extension SetupChange {
  /// Nil if the cluster has the net tick time of the user's files, or else RabbitMQ's default.
  package init?(netTickOf cluster: ClusterPlan) {
    let configured = cluster.configuration.netTick
    let described = configured ?? .seconds(60)
    guard cluster.netTick != described else { return nil }
    self.init(
      .netTick,
      "set the net tick time to \(Readable.setting(cluster.netTick)), not "
        + "\(configured == nil ? "the default" : "your") \(Readable.setting(described))")
  }

  /// The key `changes` of results.json and of a nightly run record.
  package static let listCodec = JSONCodec<[SetupChange]>.object { field in
    let stated = try field("version", { _ in version }, .integer())
    try field.require(
      stated == version, "version", expected: "\(version), the only supported version")
    return try field("items", \.self, .list(codec))
  }

  private static let version = 1

  package static let codec = JSONCodec<SetupChange>.object { field in
    try SetupChange(field("kind", \.kind, .choice), field("text", \.text, .string))
  }
}
