import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

/// A local run has its own network namespace here, so every listener in it is the run's.
@Suite(.needs(.rabbitMQ, .root)) struct LoopbackTests {
  /// While it boots, RabbitMQ 4 starts temporary Erlang nodes for epmd and for peer discovery.
  @Test func nodesListenOnlyOnLoopbackFromTheStart() async throws {
    let (host, scratch) = (LocalHost(), try ScratchDirectory())
    let run = try host.spawn(
      Daemon(
        "/usr/bin/unshare",
        [
          "--net", "sh", "-ec", "ip link set lo up; : >isolated; exec \"$0\" \"$@\"",
          StoatProgram.path("stoat"), "compare", "--rabbitmq", "4.0.5", "--nodes", "2",
          "--queue-types", "quorum", "--scenario", "none", "--load", "3s", "--no-control",
        ],
        environment: [
          "PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/tmp",
          "XDG_CACHE_HOME": TestedRabbitMQ.cache,
        ], workingDirectory: scratch.path, output: scratch.file("output")))
    defer { host.signal(run, SIGINT) }
    try #require(await eventually { host.readText(scratch.file("isolated")) != nil })

    var listeners: Set<Listener> = []
    let hasEnded = await eventually(within: .seconds(300)) {
      for table in ["tcp", "tcp6"] {
        let text = host.readText("/proc/\(run.pid)/net/\(table)") ?? ""
        listeners.formUnion(text.split(separator: "\n").compactMap(Listener.init))
      }
      return !host.isAlive(run)
    }
    let output = host.readText(scratch.file("output")) ?? ""
    #expect(hasEnded && output.contains("Verdict: valid"), "\(output)")
    // RabbitMQ opens its distribution port on all addresses for an instant, to see if it is free.
    // A node that really listened there would not also have that port on loopback.
    let ownPorts = Set(listeners.filter(\.isLoopback).map(\.port))
    #expect(!ownPorts.isEmpty)
    #expect(listeners.filter { !$0.isLoopback && !ownPorts.contains($0.port) } == [])
  }
}

/// A listening socket in /proc/net/tcp or tcp6, in the kernel's hexadecimal notation.
private struct Listener: Hashable {
  let address: Substring
  let port: Substring

  init?(_ line: Substring) {
    let fields = line.split { $0 == " " || $0 == ":" }
    guard fields.count > 5, fields[5] == "0A" else { return nil }
    (address, port) = (fields[1], fields[2])
  }

  var isLoopback: Bool {
    address.count == 8 ? address.hasSuffix("7F") : address == "00000000000000000000000001000000"
  }
}
