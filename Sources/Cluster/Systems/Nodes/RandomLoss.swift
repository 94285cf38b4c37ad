package import Environment
import Harness
package import Hosts
import Locks
import SystemControl

/// Packet loss by nftables' random drop, for kernels without netem and for nodes on this machine.
package final class RandomLoss: Sendable {
  let filter: PacketFilter
  private let lossy = Lock<Set<LinkWay>>([])

  init(_ sites: [PacketFilter.Site], token: String, clock: any RunClock) {
    filter = PacketFilter(sites, token: Self.table(of: token), clock: clock, lease: nil)
  }

  /// Its table is not that of the partitions, so that both can be in force.
  package static func table(of token: String) -> String { token + "-loss" }

  /// Throws unless the user may change the host's nftables.
  package static func check(_ host: any Host) async throws(SystemFailure) {
    do throws(SystemFailure) {
      _ = try await PacketFilter.remove("stoat-check", on: host)
    } catch {
      throw SystemFailure(.unavailable, "packet loss needs netem or nftables: \(error)")
    }
  }

  func has(_ way: LinkWay) -> Bool { lossy.withLock { $0.contains(way) } }

  func lose(_ share: Int, of ways: [LinkWay]) async throws(SystemFailure) {
    lossy.withLock { $0.formUnion(ways) }
    try await filter.lose(share, of: ways)
  }

  func end(on ways: [LinkWay]) async throws(SystemFailure) {
    try await filter.open(ways.filter(has))
    lossy.withLock { $0.subtract(ways) }
  }
}
