package import Environment
package import Hosts
import Systems

/// What runs left on another host, whose journals nobody has here: each run has a directory of its
/// own there, under the host's, called by its mark.
package struct DistantRuns: Sendable {
  private let host: any Host
  private let directory: String
  /// What the names of their directories begin with.
  private static let mark = "stoat-"

  /// The name of the entry by which a run's directory may be removed unasked. Directories without
  /// it were kept on request, or may have been by an earlier release.
  private static let disposable = "disposable"

  /// The runs under a directory of a host.
  package init(on host: any Host, under directory: String) {
    self.host = host
    self.directory = directory
  }

  /// Creates a run's directory as one that the next run may remove.
  package func createDisposable(_ token: String) async throws(SystemFailure) {
    try await host.makeDirectory("\(directory)/\(token)/\(Self.disposable)", mode: 0o700)
  }

  /// Restores links, ends processes and relays, and removes the files of each run.
  package func heal(sparingKept: Bool = false) async -> Healer.Outcome {
    var outcome = Healer.Outcome()
    do throws(SystemFailure) {
      let names = try await host.files(at: [directory]).first.flatMap { $0?.names } ?? []
      for name in names where name.hasPrefix(Self.mark) {
        try await heal("\(directory)/\(name)", sparingKept: sparingKept, &outcome)
      }
    } catch {
      outcome.left.append("cannot list the runs on \(host.name): \(error)")
    }
    return outcome
  }

  /// What a run may have done there. Its directory is called by its mark, and so is its nftables
  /// table.
  private func undos(of run: String) async throws(SystemFailure) -> [Undo] {
    let mark = String(run.dropFirst(directory.count + 1))
    let network = "\(run)/network"
    let socket = "\(network)/relay.sock"
    let found = try await host.files(
      at: [PacketFilter.note(in: network), PacketDisorder.note(in: network), socket])
    var undos = [Undo.endMarked(token: mark, host: host.name)]
    if found[2] != nil {
      undos += [
        .healRelay(socket: socket, host: host.name), .endRelay(socket: socket, host: host.name),
      ]
    }
    if found[0] != nil, PacketFilter.isTable(mark) {
      undos += [mark, RandomLoss.table(of: mark), StreamLinks.table(of: mark)].map {
        .removeFilter(table: $0, host: host.name)
      }
    }
    if found[1] != nil { undos.append(.removeDisorder(host: host.name)) }
    for path in try await DiskMounts.mountPoints(under: run, on: host) {
      undos.append(.unmount(path: path, host: host.name))
    }
    return undos
  }

  private func heal(
    _ run: String, sparingKept: Bool, _ outcome: inout Healer.Outcome
  ) async throws(SystemFailure) {
    let healed = await Healer(try await undos(of: run), on: [host]).heal()
    outcome.done += healed.done
    outcome.left += healed.left
    guard healed.left.isEmpty else { return }
    if sparingKept, try await host.files(at: ["\(run)/\(Self.disposable)"]) == [nil] { return }
    try await host.remove(run)
    if try await host.files(at: [run]) == [nil] {
      outcome.done.append("removed \(run) on \(host.name)")
    } else {
      outcome.left.append("files in \(run) on \(host.name), which cannot be removed")
    }
  }
}
