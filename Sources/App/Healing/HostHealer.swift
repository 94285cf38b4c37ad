import Environment
import Glibc
import Hosts
import Relays
import Systems

/// Takes back what a run changed on one host.
///
/// A process is the run's if its environment carries one of the journal's own marks; what a journal
/// says of any other is not believed. Relays are asked to restore their links before they are
/// ended.
struct HostHealer {
  private static let grace = Duration.seconds(5)
  private static let relayTimeout = Duration.seconds(5)
  let host: any Host
  let undos: [Undo]

  /// Takes everything back; a host that does not answer is left as it is, and said so.
  func heal(_ outcome: inout Healer.Outcome) async {
    do throws(SystemFailure) {
      try await healInOrder(&outcome)
    } catch {
      outcome.left.append("further cleanup on the host \(host.name) was skipped: \(error)")
    }
  }

  private func healInOrder(_ outcome: inout Healer.Outcome) async throws(SystemFailure) {
    await healPackets(&outcome)
    var own: [ProcessIdentity] = []
    for token in tokens { own += try await host.processes(marked: token) }
    let (relays, relayProcesses) = await relays(own: own)
    for case .healRelay(let socket, _) in undos {
      guard let relay = relays.first(where: { $0.path == socket }) else { continue }
      if (try? await relay.healAll()) != nil {
        outcome.done.append("restored all links of the TCP proxy at \(socket)\(host.onName)")
      }
    }
    for case .continueProcess(let process, let what) in undos where own.has(process) {
      if try await host.state(of: process) == .stopped, try await host.signal(process, SIGCONT) {
        outcome.done.append("resumed \(what) (\(number(process)))")
      }
    }
    for case .endProcess(let process, let what) in undos where !relayProcesses.contains(process.pid)
    {
      if own.has(process) {
        try await end(process, what, &outcome)
      } else if try await host.state(of: process) != .over {
        outcome.left.append(
          "\(number(process)) (\(what)) does not carry the run ID and was skipped")
      }
    }
    for relay in relays where (try? await relay.shutdown()) != nil {
      outcome.done.append("stopped the TCP proxy at \(relay.path)\(host.onName)")
    }
    for token in tokens { try await endMarked(token, &outcome) }
    await unmount(&outcome)
  }

  /// A file system daemon unmounts when it is stopped, but not when it is killed.
  private func unmount(_ outcome: inout Healer.Outcome) async {
    for case .unmount(let path, _) in undos {
      do throws(SystemFailure) {
        if try await DiskMounts.unmount(path, on: host) {
          outcome.done.append("unmounted \(path)\(host.onName)")
        }
      } catch {
        outcome.left.append("the mount at \(path)\(host.onName): \(error)")
      }
    }
  }

  /// What the kernel does to packets. Whoever may not end it loses no other undo.
  private func healPackets(_ outcome: inout Healer.Outcome) async {
    for case .removeFilter(let table, _) in undos {
      do throws(SystemFailure) {
        if try await PacketFilter.remove(table, on: host) {
          outcome.done.append("removed the nftables table inet \(table)\(host.onName)")
        }
      } catch {
        outcome.left.append("the nftables table inet \(table): \(error)")
      }
    }
    guard undos.contains(.removeDisorder(host: host.name)) else { return }
    do throws(SystemFailure) {
      if try await PacketDisorder.remove(on: host) {
        outcome.done.append("removed the netem packet faults\(host.onName)")
      }
    } catch {
      outcome.left.append("the netem packet faults: \(error)")
    }
  }

  private var tokens: [String] {
    undos.reduce(into: []) { tokens, undo in
      guard case .endMarked(let token, _) = undo, !tokens.contains(token) else { return }
      tokens.append(token)
    }
  }

  private var sockets: [String] {
    undos.reduce(into: []) { sockets, undo in
      switch undo {
      case .healRelay(let socket, _), .endRelay(let socket, _):
        if !sockets.contains(socket) { sockets.append(socket) }
      case .endMarked, .continueProcess, .endProcess, .removeFilter, .removeDisorder, .unmount,
        .cluster:
        break
      }
    }
  }

  private func number(_ process: ProcessIdentity) -> String {
    "process \(process.pid)\(host.onName)"
  }

  /// The relays of the run that answer, and their processes.
  private func relays(own: [ProcessIdentity]) async -> (relays: [RelayControl], processes: [Int32])
  {
    var relays: [RelayControl] = []
    var processes: [Int32] = []
    for socket in sockets {
      let relay = RelayControl(on: host, path: socket, timeout: Self.relayTimeout)
      guard let process = try? await relay.identity().process,
        own.contains(where: { $0.pid == process })
      else { continue }
      relays.append(relay)
      processes.append(process)
    }
    return (relays, processes)
  }

  private func end(
    _ process: ProcessIdentity, _ what: String, _ outcome: inout Healer.Outcome
  ) async throws(SystemFailure) {
    guard try await host.state(of: process) != .over else { return }
    // A stopped process does not see SIGTERM until it goes on.
    try await host.signal(process, SIGCONT)
    if try await host.end(process, grace: Self.grace) {
      await FakeClock.removeSharedMemory(of: process, on: host)
      outcome.done.append("stopped \(what) (\(number(process)))")
    } else {
      outcome.left.append("\(what) (\(number(process))) is still running after SIGKILL")
    }
  }

  private func endMarked(
    _ token: String, _ outcome: inout Healer.Outcome
  ) async throws(SystemFailure) {
    let found = try await host.processes(marked: token)
    if found.isEmpty { return }
    let left = try await host.endMarked(token, grace: Self.grace)
    outcome.left.append(contentsOf: left)
    if left.isEmpty {
      outcome.done.append("stopped \(found.count) more processes that the run had started")
    }
  }
}

extension [ProcessIdentity] {
  /// Whether the process is among these, which are of one host, whatever it is called there.
  fileprivate func has(_ process: ProcessIdentity) -> Bool {
    contains {
      $0.pid == process.pid && $0.startTicks == process.startTicks && $0.bootID == process.bootID
    }
  }
}
