import Capabilities
import Environment
import Hosts
import Installation
package import Planning
import Program
package import RemoteHosts
import Systems

/// Which hosts of a system run copies of this machine's RabbitMQ instead of their own.
///
/// A version is copied unless every host has it where this machine does. Without a version, this
/// machine's package is copied if no host has one. A directory that the user names is never copied.
package struct RabbitMQCopies: Sendable {
  /// The version that the nodes start with, and the one that they upgrade to.
  private(set) var first: RabbitMQCopy?
  private(set) var next: RabbitMQCopy?

  package var all: [RabbitMQCopy] { [first, next].compactMap(\.self) }

  /// Asks the hosts what they have, and copies nothing.
  package init(for spec: SystemSpec, on reached: ReachedHosts) async throws {
    guard spec.traits.startsRabbitMQ else { return }
    let hosts = reached.hosts.filter { spec.home == nil && $0.reach.entry.rabbitmqHome == nil }
    if let version = spec.version {
      first = try await Self.copy(of: version, for: hosts)
    } else {
      first = try await Self.copyOfPackage(for: hosts)
    }
    if let target = spec.upgradeTo, !target.hasBytePrefix("/") {
      next = try await Self.copy(of: target, for: reached.hosts)
    }
  }

  private static func copy(of version: String, for hosts: [ReachedHost]) async throws
    -> RabbitMQCopy?
  {
    if hosts.isEmpty { return nil }
    let home = try await RabbitMQInstallations.home(ofVersion: version)
    let local = try await RabbitMQInstallation.local(home: home)
    let found = await atOnce(hosts) { (host) async throws(SystemFailure) in
      try await RabbitMQInstallation.find(home: home, on: host.host).version
    }
    if found.allSatisfy({ $0 == .success(local.version) }) { return nil }
    return RabbitMQCopy(image: try await .of(local), hosts: ReachedHosts(hosts))
  }

  private static func copyOfPackage(for hosts: [ReachedHost]) async throws -> RabbitMQCopy? {
    let script = RabbitMQInstallation.packagedHome + "/bin/rabbitmq-server"
    let found = await atOnce(hosts) { (host) async throws(SystemFailure) in
      try await host.host.files(at: [script])
    }
    guard !hosts.isEmpty, found.allSatisfy({ $0 == .success([nil]) }) else { return nil }
    guard let local = try? await RabbitMQInstallation.local(home: nil) else {
      let cached = UnpackedRabbitMQ.versions
      let choice =
        cached.isEmpty
        ? "Run stoat rabbitmq install VERSION on this machine, and choose that version"
        : "Choose one of \(cached.joined(separator: ", "))"
      throw CommandFailure(
        ExitStatus.unavailable,
        "neither the hosts nor this machine have a RabbitMQ package. \(choice) with --rabbitmq, or "
          + "with the option rabbitmq of a nightly file; Stoat copies it to the hosts.")
    }
    return RabbitMQCopy(image: try await .of(local), hosts: ReachedHosts(hosts))
  }
}
