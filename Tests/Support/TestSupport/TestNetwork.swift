import Environment
import Glibc
package import Hosts

/// Machines with addresses of their own: network namespaces that go with the fixture, all joined to
/// one that is the `hub`. Only root can make them.
package final class TestNetwork: Sendable {
  /// The namespace in which the controller runs.
  package let hub: String
  /// The namespaces of the others.
  package let members: [String]

  /// Makes so many machines besides the hub.
  package init(_ count: Int) async throws {
    let name = "stoat\(UInt32.random(in: 0 ... .max))"
    hub = "\(name)-0"
    members = (1...count).map { "\(name)-\($0)" }
    var lines = [
      "set -e", "ip netns add \(hub)", "ip -n \(hub) link set lo up",
      "ip -n \(hub) link add bridge type bridge",
      "ip -n \(hub) addr add \(address(0))/24 dev bridge", "ip -n \(hub) link set bridge up",
    ]
    for (place, member) in members.enumerated() {
      let port = "port\(place + 1)"
      lines += [
        "ip netns add \(member)", "ip -n \(member) link set lo up",
        "ip link add \(port) netns \(hub) type veth peer name eth0 netns \(member)",
        "ip -n \(hub) link set \(port) master bridge up",
        "ip -n \(member) addr add \(address(place + 1))/24 dev eth0",
        "ip -n \(member) link set eth0 up",
      ]
    }
    let result = try await LocalHost().run(
      Command(
        "/bin/sh", ["-c", lines.joined(separator: "\n")],
        environment: ["PATH": "/usr/sbin:/usr/bin:/sbin:/bin"]), timeout: .seconds(60))
    guard result.succeeded else {
      throw SystemFailure(
        .unavailable, "network namespaces need root and iproute2: \(result.errors)")
    }
  }

  /// The address of the hub (0) or of a member (from 1).
  package func address(_ number: Int) -> String { "10.213.7.\(number == 0 ? 254 : number)" }

  /// The arguments of `ip` that run a command in a namespace.
  package static func command(_ words: [String], in namespace: String) -> Command {
    Command(
      "/usr/sbin/ip", ["netns", "exec", namespace] + words,
      environment: ["PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/tmp"])
  }

  deinit {
    let names = ([hub] + members).map { "ip netns del \($0)" }.joined(separator: "; ")
    let daemon = Daemon(
      "/bin/sh", ["-c", names], environment: ["PATH": "/usr/sbin:/usr/bin:/sbin:/bin"],
      workingDirectory: "/", output: "/dev/null")
    guard let process = try? LocalHost().spawn(daemon) else { return }
    while LocalHost().isAlive(process) { usleep(2_000) }
  }
}
