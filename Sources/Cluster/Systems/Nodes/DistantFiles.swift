import Environment
import Harness
package import Hosts
import Locks
import Operations
package import SystemControl

/// The files of a run on hosts other than the controller's. At the end, however the run went, what
/// its nodes were configured with and what they logged is brought into the run directory, and the
/// run's directory on each host is removed.
package final class DistantFiles: Sendable {
  /// One of the hosts.
  private struct Place: Sendable {
    var host: any Host
    var site: NodeLayout.Site
    var nodes: [NodeID]
  }

  private enum Progress {
    case waiting
    case underWay
    case done
  }

  private let places: [Place]
  private let layout: NodeLayout
  private let controller: LocalHost
  private let clock: any RunClock
  private let progress = Lock(Progress.waiting)

  /// Nothing is there yet. `hosts` are those of the layout's sites.
  package init(
    _ layout: NodeLayout, on hosts: [NodeHost], controller: LocalHost, clock: any RunClock
  ) {
    places = hosts.indices.filter { !hosts[$0].isController }.map { place in
      Place(
        host: hosts[place].host, site: layout.sites[place], nodes: layout.nodes(ofSite: place))
    }
    self.layout = layout
    self.controller = controller
    self.clock = clock
  }

  /// Fetches what is to stay and removes the rest, unless it is kept. May be called again, also at
  /// the same time: what is done is not done twice. Returns what was not possible, for people.
  package func bringHome(keepsRest: Bool) async -> [String] {
    while true {
      let before = progress.withLock { progress in
        defer { if case .waiting = progress { progress = .underWay } }
        return progress
      }
      switch before {
      case .done: return []
      case .waiting:
        let troubles = await bringAll(keepsRest: keepsRest)
        let isDone = troubles.isEmpty && !keepsRest
        progress.withLock { $0 = isDone ? .done : .waiting }
        return troubles
      case .underWay:
        // A cancelled task leaves it to the other.
        guard (try? await clock.sleep(for: .milliseconds(20))) != nil else { return [] }
      }
    }
  }

  private func bringAll(keepsRest: Bool) async -> [String] {
    let results = await atOnce(places) { (place) async throws(SystemFailure) in
      try await self.fetch(from: place)
      if !keepsRest { try await self.clear(place) }
    }
    return zip(places, results).compactMap { place, result in
      guard case .failure(let failure) = result else { return nil }
      return "files of the run in \(place.site.directory) on \(place.host.name), because of: "
        + "\(failure)"
    }
  }

  private func fetch(from place: Place) async throws(SystemFailure) {
    for node in place.nodes {
      let home = "\(layout.directory)/nodes/\(node)"
      // Whoever has the cookie may do everything in the nodes; nobody needs it any more. A node
      // that crashed leaves its socket.
      try await copy(
        layout.configDirectory(of: node), to: "\(home)/config", from: place.host
      ) { $0 != ".erlang.cookie" && !$0.hasSuffix(".sock") }
      try await copy(layout.logDirectory(of: node), to: "\(home)/logs", from: place.host)
    }
    try await copy(
      place.site.networkDirectory, to: "\(layout.networkDirectory)/\(place.host.name)",
      from: place.host
    ) { $0.hasSuffix(".log") }
  }

  private func clear(_ place: Place) async throws(SystemFailure) {
    try await place.host.remove(place.site.directory)
    guard try await place.host.files(at: [place.site.directory]) == [nil] else {
      throw SystemFailure(.failed, "some files could not be removed; remove them manually")
    }
  }

  /// For whom the files are here: what nodes log may tell of their secrets.
  private static let directoryMode: UInt32 = 0o700

  /// Copies the files of a directory, and those of the directories in it; one that is not there is
  /// none of the run's.
  private func copy(
    _ directory: String, to target: String, from host: any Host,
    where isWanted: @Sendable (String) -> Bool = { _ in true }
  ) async throws(SystemFailure) {
    guard let facts = try await host.files(at: [directory]).first ?? nil else { return }
    let names = facts.names.filter(isWanted)
    let paths = names.map { "\(directory)/\($0)" }
    let files = try await host.files(at: paths)
    // Only in a directory there is something called `.`.
    let insides = try await host.files(at: paths.map { "\($0)/." })
    try controller.makeDirectory(target, mode: Self.directoryMode)
    for (place, name) in names.enumerated() {
      if insides[place] != nil {
        try await copy(paths[place], to: "\(target)/\(name)", from: host)
      } else if files[place] != nil {
        try await host.copy(paths[place], to: controller, at: "\(target)/\(name)")
      }
    }
  }
}
