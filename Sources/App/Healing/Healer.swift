import CanonicalJSON
import Environment
package import Hosts
import Judging
package import Management
import Store
import Systems

/// Takes back what a run changed on its hosts, from its undo journal: restores links, ends the
/// processes that the run started, then ends its relays. It touches nothing else, and may be run
/// any number of times.
///
/// What is on a host that is not at hand is left alone.
package struct Healer: Sendable {
  private var undos: [Undo] = []
  private let hosts: [any Host]
  /// What is wrong with lines of the journal, which are left out; for people.
  package private(set) var problems: [String] = []
  /// What could not be seen, for people.
  package private(set) var notes: [String] = []

  /// A healer of these hosts for the lines of an `undo.jsonl` called `path` in messages.
  package init(lines: [String], path: String, hosts: [any Host]) {
    self.hosts = hosts
    for (index, line) in lines.enumerated() {
      let place = "\(path):\(index + 1)"
      do throws(JSONError) {
        undos.append(try Undo(parsing: line, path: place))
      } catch {
        let text = error.description
        problems.append(text.hasPrefix(path) ? text : "\(place): \(text)")
      }
    }
  }

  /// A healer of what is known to be there.
  package init(_ undos: [Undo], on hosts: [any Host]) {
    self.undos = undos
    self.hosts = hosts
  }

  /// A healer of a run whose journal says nothing: what still works in its `directory` on each of
  /// these hosts is found by its mark, and its relay by the place of its socket.
  package init(without path: String, directory: String, on hosts: [any Host]) async {
    self.hosts = hosts
    for host in hosts {
      do throws(SystemFailure) {
        let found = try await host.marks(under: directory)
        undos += Self.undos(of: found, on: host.name)
        for path in try await DiskMounts.mountPoints(under: directory, on: host) {
          undos.append(.unmount(path: path, host: host.name))
        }
        guard found.unseen > 0 else { continue }
        notes.append(
          "\(path) has no run ID, and \(Readable.counted(found.unseen, "process", "processes")) of "
            + "this user\(host.onName) could not be inspected: any that the run started are still "
            + "running")
      } catch {
        notes.append(
          "\(path) has no run ID, and the search for processes failed\(host.onName): \(error)")
      }
    }
  }

  private static func undos(of found: MarkSearch, on host: String) -> [Undo] {
    if found.tokens.isEmpty { return [] }
    let socket = "\(found.directory)/network/relay.sock"
    return found.tokens.map { .endMarked(token: $0, host: host) }
      + [.healRelay(socket: socket, host: host), .endRelay(socket: socket, host: host)]
  }

  /// Whether lines of a journal name a mark, so that what a run started can be found.
  package static func namesMark(_ lines: [String], path: String) -> Bool {
    lines.contains { line in
      guard case .endMarked? = try? Undo(parsing: line, path: path) else { return false }
      return true
    }
  }

  /// Whether the journal of the run in this directory is still needed to restore an attached
  /// cluster.
  package static func hasUnrestoredCluster(in directory: String) -> Bool {
    let lines = (try? JournalFile.read(RunDirectory(existing: directory).undo).lines) ?? []
    return !Healer(lines: lines, path: directory, hosts: []).changes.outstanding.isEmpty
  }

  private var changes: [ClusterUndo] {
    undos.compactMap { if case .cluster(let undo) = $0 { undo } else { nil } }
  }

  /// What `heal` did and what it could not do.
  package struct Outcome: Hashable, Sendable {
    /// One sentence a thing that was taken back.
    package var done: [String] = []
    /// One sentence a thing that is still there; empty when all is well.
    package var left: [String] = []
    /// The hosts that the journal names and that were not at hand.
    package var skippedHosts: [String] = []
  }

  /// Takes everything back, host by host, on each in the order links, processes, relays, mounts.
  /// An attached cluster needs `attached`, with the path of the journal in which to record its
  /// repair.
  package func heal(attached: (access: ClusterAccess, journal: String, name: String?)? = nil) async
    -> Outcome
  {
    var outcome = Outcome()
    for host in hosts {
      let own = undos.filter { $0.host == host.name }
      if own.isEmpty { continue }
      await HostHealer(host: host, undos: own).heal(&outcome)
    }
    outcome.skippedHosts = undos.map(\.host).uniqued().filter { name in
      !hosts.contains { $0.name == name }
    }
    guard let first = changes.outstanding.first else { return outcome }
    guard let attached else {
      outcome.left.append(
        "the attached cluster \(first.cluster) is not restored: run stoat heal with the "
          + "--attach-file and --faults of the run"
      )
      return outcome
    }
    do {
      let journal = UndoLog(try JournalFile(attached.journal))
      let repair = try await ClusterRepair.run(
        changes, on: attached.access, journal: journal, confirmed: attached.name)
      outcome.done += repair.done
      outcome.left += repair.left
    } catch {
      outcome.left.append("\(error)")
    }
    return outcome
  }
}
