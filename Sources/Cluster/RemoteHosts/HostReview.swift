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
    df -Pk . | awk 'NR == 2 { print "free " $4 }'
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
    freeBytes = lines.last { $0.hasPrefix("free ") }.flatMap { Int($0.dropFirst(5)) }
      .map { $0 << 10 }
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
  /// The port at which the ways between hosts are tried: one of those that runs use.
  private static let triedPort = 12_001

  /// The ways that are closed: from the controller to each host, and from each host to the others.
  /// Runs need all of them, at the addresses of the inventory.
  package func closedWays() async throws(SystemFailure) -> [String] {
    var claims: [AddressClaim] = []
    var closed: [String] = []
    do throws(SystemFailure) {
      for host in hosts {
        try await claims.append(
          host.host.claim(host.address, port: Self.triedPort, whenFree: []))
      }
      let travellers: [any Host] = [LocalHost()] + hosts.map(\.host)
      for from in travellers {
        for to in hosts where to.host.name != from.name {
          let isOpen = try await from.accepts(
            to.address, port: Self.triedPort, timeout: .seconds(3))
          if !isOpen {
            closed.append("\(from.name) to \(to.host.name) (\(to.address):\(Self.triedPort))")
          }
        }
      }
    } catch {
      for claim in claims { await claim.release() }
      throw error
    }
    for claim in claims { await claim.release() }
    return closed
  }
}
