package import Environment
import Hosts

/// A host on which nodes of a cluster run, and the RabbitMQ that is installed there.
package struct RabbitMQHost: Sendable {
  /// The host.
  package var place: NodeHost
  /// What its nodes are started from.
  package var installation: RabbitMQInstallation
  /// To what its nodes can be upgraded, if there is anything.
  package var next: RabbitMQInstallation?

  /// A host.
  package init(_ place: NodeHost, _ installation: RabbitMQInstallation) {
    self.place = place
    self.installation = installation
  }

  /// Finds RabbitMQ on all these hosts, each as `RabbitMQInstallation.find` does. Throws
  /// `unavailable` if one has none, and if the versions differ.
  package static func find(
    home: String?, on places: [NodeHost]
  ) async throws(SystemFailure) -> [RabbitMQHost] {
    let hosts = try await atOnce(places) { (place) async throws(SystemFailure) in
      RabbitMQHost(place, try await RabbitMQInstallation.find(home: home, on: place.host))
    }.check()
    try checkVersions(of: hosts)
    return hosts
  }

  /// One run tells of one RabbitMQ and one Erlang.
  package static func checkVersions(of hosts: [RabbitMQHost]) throws(SystemFailure) {
    let versions = hosts.map { host in
      "\(host.installation.version) on Erlang \(host.installation.erlangVersion)"
    }
    guard Set(versions).count > 1 else { return }
    let list = zip(hosts, versions).map { "\($0.place.host.name) has \($1)" }
    throw SystemFailure(
      .unavailable,
      "the hosts have different RabbitMQ installations: \(list.joined(separator: ", ")). Install "
        + "the same versions everywhere.")
  }
}
