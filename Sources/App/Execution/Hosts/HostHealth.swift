import Environment
import Operations

/// Derives the outages of hosts from their probes. It has no clock and no I/O.
struct HostHealth: Sendable {
  /// A network path to a host, from another host or else from the controller.
  struct Path: Hashable {
    var from: String?
    var to: String
  }

  /// Where a problem was seen.
  enum Sign: Hashable {
    case path(Path)
    /// The SSH connection to its agent.
    case contact(String)
    case disk(String)
    case processes(String)
  }

  /// A history has room for no more; further ones extend the last of their host.
  private static let mostOutages = 100

  private(set) var outages: [HostOutage] = []
  private let hosts: [String]
  /// When each check last began that succeeded.
  private var lastGood: [Sign: Instant] = [:]
  private var failing: Set<Sign> = []

  init(hosts: [String]) { self.hosts = hosts }

  func isOutOfContact(_ host: String) -> Bool { failing.contains(.contact(host)) }

  /// Takes the results of checks that began at `start`.
  mutating func note(_ results: [Sign: Bool], begunAt start: Instant, at now: Instant) {
    for (sign, isGood) in results {
      if isGood {
        lastGood[sign] = start
        failing.remove(sign)
      } else if case .path = sign, lastGood[sign] == nil {
        // A firewall may drop the probes and allow the run.
        continue
      } else {
        failing.insert(sign)
      }
    }
    for host in hosts { update(host, at: now) }
  }

  private mutating func update(_ host: String, at now: Instant) {
    let found = problems(of: host)
    for index in outages.indices where outages[index].host == host && outages[index].to == nil {
      if found[outages[index].state] == nil { outages[index].to = now }
    }
    for state in HostOutage.State.allCases {
      guard let signs = found[state] else { continue }
      let last = outages.lastIndex { $0.host == host && $0.state == state }
      if let last, outages[last].to == nil || outages.count >= Self.mostOutages {
        outages[last].to = nil
      } else {
        let from = signs.map { lastGood[$0] ?? .zero }.min() ?? .zero
        outages.append(HostOutage(of: host, state, from: from))
      }
    }
  }

  private func problems(of host: String) -> [HostOutage.State: [Sign]] {
    let lost = [.contact(host), .path(Path(to: host))].filter(failing.contains)
    // A path that breaks is seen from both of its ends. The end with more problems is to blame.
    let cuts = brokenPaths(of: host).filter { rank(host) >= rank($0.peer) }.map(\.sign)
    let isVouchedFor = hosts.contains { peer in
      !isOutOfContact(peer) && lastGood[.path(Path(from: peer, to: host))] != nil
    }
    let found: [HostOutage.State: [Sign]] = [
      .unreachable: lost, .isolated: cuts + (isVouchedFor ? [] : lost),
      .diskFull: [.disk(host)].filter(failing.contains),
      .reset: [.processes(host)].filter(failing.contains),
    ]
    return found.filter { !$0.value.isEmpty }
  }

  private func brokenPaths(of host: String) -> [(peer: String, sign: Sign)] {
    hosts.map { ($0, .path(Path(from: $0, to: host))) }.filter { failing.contains($0.1) }
  }

  private func rank(_ host: String) -> Int {
    failing.count { sign in
      guard case .path(let path) = sign else { return sign == .contact(host) }
      return path.to == host || path.from == host
    }
  }
}
