import CanonicalJSON
import Checkers
import Environment
import Harness
import Operations

extension FaultEffects {
  /// The key `effects` of a run in results.json.
  static let codec = JSONCodec<FaultEffects>.object { field in
    let stated = try field("version", { _ in version }, .integer())
    try field.require(
      stated == version, "version", expected: "\(version), the only supported version")
    return try FaultEffects(field("items", \.incidents, .list(incident)))
  }

  private static let version = 1

  private static let incident = JSONCodec<Incident>.object { field in
    var incident = try Incident(
      field("effect", \.effect, .choice), from: field("from_ns", \.from, .instant))
    incident.ended = try field("ended_ns", \.ended, .instant, omitting: .never)
    incident.settled = try field("settled_ns", \.settled, .instant, omitting: .never)
    incident.nodes = try field("nodes", \.nodes, .list(ResultsFile.node), omitting: [])
    incident.queueTypes = try field("queue_types", \.queueTypes, .list(.choice), omitting: [])
    incident.queue = try field("queue", \.queue, .optional(.queue()), omitting: nil)
    let start = try field(
      "verified_from_ns", \.verified?.lowerBound, .optional(.instant), omitting: nil)
    let end = try field(
      "verified_to_ns", { $0.verified?.upperBound ?? .never }, .instant, omitting: .never)
    incident.verified = start.map { $0...max($0, end) }
    return incident
  }
}

extension MirrorFailure {
  /// The key `mirror_failures` of a run in results.json.
  static let listCodec = JSONCodec<[MirrorFailure]>.object { field in
    _ = try field("version", { _ in 1 }, .integer(in: 1...1))
    return try field("items", \.self, .list(codec))
  }

  private static let codec = JSONCodec<MirrorFailure>.object { field in
    try MirrorFailure(
      field("cause", \.cause, .choice),
      of: field("queue", \.queue, .optional(.queue()), omitting: nil),
      from: field("from_ns", \.from, .instant),
      lastPublish: field("last_publish_ns", \.lastPublish, .instant, omitting: .never))
  }
}
