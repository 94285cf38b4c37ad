package import Environment
package import Hosts

/// What a host has and lacks for a run, as `stoat doctor` tells it.
package struct HostReview: Sendable {
  /// How the host's clock differs from that of the controller, at most so far from the truth.
  package struct ClockOffset: Hashable, Sendable {
    /// Positive if the host's clock is ahead.
    package var offset: Duration
    /// Half of the time that the question took.
    package var error: Duration
  }

  /// Kernel, processors and so on.
  package var facts: HostFacts
  /// Whether its user may do things as root without a password: partitions by nft need it.
  package var isRootAllowed: Bool
  /// Whether nft is there.
  package var hasFilter: Bool
  /// Whether its kernel can lose, delay and reorder packets: tc with netem.
  package var canShapePackets: Bool
  /// The room in the directory for runs, in bytes; nil if it cannot be told.
  package var freeBytes: Int?
  /// The clock; nil if it cannot be asked.
  package var clock: ClockOffset?

  /// The program for /bin/sh that looks at what only the host's own programs know.
  private static let probe = """
    if [ "$(id -u)" = 0 ]; then root=; else root='sudo -n'; fi
    $root true && echo root
    command -v nft && echo nft
    $root unshare -n tc qdisc add dev lo root netem delay 1ms && echo netem
    """
  private static let path = "/usr/sbin:/usr/bin:/sbin:/bin"
  private static let timeout = Duration.seconds(20)

  /// Looks at a host.
  package init(of host: ReachedHost) async throws(SystemFailure) {
    facts = try await host.host.facts()
    let command = Command(
      "/bin/sh", ["-c", Self.probe], environment: ["PATH": Self.path],
      workingDirectory: host.directory)
    let lines = try await host.host.run(command, timeout: Self.timeout).output.textLines
    isRootAllowed = lines.contains("root")
    hasFilter = lines.contains("nft")
    canShapePackets = lines.contains("netem")
    freeBytes = try await host.probe().freeBytes
    clock = try await Self.clock(of: host)
  }

  /// The best of a few questions: that which took the least time.
  private static func clock(of host: ReachedHost) async throws(SystemFailure) -> ClockOffset? {
    var best: ClockOffset?
    for _ in 0..<5 {
      let before = WallClock.unixNanoseconds()
      let command = Command("/bin/date", ["+%s%N"], environment: ["PATH": path])
      let answer = try await host.host.run(command, timeout: timeout).output
      let after = WallClock.unixNanoseconds()
      guard let there = Int64(answer.filter(\.isNumber)) else { return nil }
      let error = Duration.nanoseconds(after - before) / 2
      if let best, best.error <= error { continue }
      best = ClockOffset(
        offset: .nanoseconds(there - before) - error, error: error)
    }
    return best
  }
}

extension ReachedHosts {
  /// The paths that are closed on a port, such as `mq1 to mq2 (10.0.0.2)`. Runs need those from the
  /// controller to each host, and between the hosts.
  package func closedPaths(port: Int) async throws(SystemFailure) -> [String] {
    var closed: [String] = []
    for target in hosts {
      let claim = try await target.host.claim(target.address, port: port, whenFree: [])
      let sources = ([LocalHost()] + hosts.map(\.host)).filter { $0.name != target.host.name }
      for source in sources
      where (try? await source.accepts(target.address, port: port, timeout: .seconds(3))) != true {
        closed.append("\(source.name) to \(target.host.name) (\(target.address))")
      }
      await claim.release()
    }
    return closed
  }
}
