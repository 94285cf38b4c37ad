package import Environment
package import Harness
import Hosts
package import Operations
import SystemControl

extension RabbitMQSystem: Upgrades {
  private static let questionTimeout = Duration.seconds(5)

  /// The version that the hosts have besides; nil if they have none.
  package var nextVersion: String? { hosts[0].next?.version }

  /// Lets the node be started with its host's next version, and that one's Erlang.
  package func chooseNextVersion(of node: NodeID) async throws(SystemFailure) {
    let upgraded = try hosts.map { (host) throws(SystemFailure) in
      guard let next = host.next else {
        throw SystemFailure(
          .unavailable, "there is no other RabbitMQ\(host.place.host.onName) to upgrade to")
      }
      return RabbitMQHost(host.place, next)
    }
    try await choose(upgraded, for: node, adding: [])
  }

  /// Lets a local node be started with this installation, and with further settings.
  package func choose(
    _ installation: RabbitMQInstallation, for node: NodeID, adding settings: [ConfSetting]
  ) async throws(SystemFailure) {
    try await choose(
      hosts.map { RabbitMQHost($0.place, installation) }, for: node, adding: settings)
  }

  private func choose(_ upgraded: [RabbitMQHost], for node: NodeID, adding settings: [ConfSetting])
    async throws(SystemFailure)
  {
    var configuration = configuration
    configuration.plan.configuration.set(settings)
    guard let program = configuration.programs(on: upgraded)[node] else {
      throw SystemFailure(.failed, "there is no node \(node)")
    }
    let host = upgraded[layout.places.sitePlace(of: node)]
    try await host.place.host.write(
      configuration.adapted(to: host.installation, options).serverSettings(of: node),
      to: layout.places.configDirectory(of: node) + "/rabbitmq.conf", mode: 0o600)
    processes.replace(program, of: node)
    call.upgraded.note(host.installation, of: node)
  }

  /// What the node's own application says.
  package func version(of node: NodeID) async throws(SystemFailure) -> String {
    let lines = try await call.lines(
      "{ok, V} = application:get_key(rabbit, vsn), iolist_to_binary(V)", on: node,
      asking: "its version", timeout: Self.questionTimeout)
    return lines.joined()
  }
}

extension BrokerConfiguration {
  /// Adds these settings, each in place of any with its key.
  package mutating func set(_ added: [ConfSetting]) {
    settings = settings.filter { old in !added.contains { $0.key == old.key } } + added
  }
}
