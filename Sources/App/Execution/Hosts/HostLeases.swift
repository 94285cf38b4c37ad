import Environment
import Healing
import Locks
import Planning
import Program
import RemoteHosts

/// Locks and cleans the hosts of a pool's runs, and can hold them from one run to the next.
final class HostLeases: Sendable {
  private struct State {
    var idle: [HostsSpec: ReachedHosts] = [:]
    /// The inventories that were reached once, so that a later failure is not one of setup.
    var known: Set<HostsSpec> = []
    /// Those on which a run may have left something.
    var dirty: Set<HostsSpec> = []
    var holds: Bool
  }

  private let state: Lock<State>

  init(holds: Bool) { state = Lock(State(holds: holds)) }

  /// The hosts for one run. Throws `HostFailure` if it makes sense to wait for them.
  func take(_ spec: HostsSpec, warn: (String) -> Void) async throws -> ReachedHosts {
    do {
      let hosts = try await lock(spec)
      state.withLock { _ = $0.known.insert(spec) }
      do {
        let left = await hosts.cleanUp()
        try await hosts.checkDisks()
        for text in left { warn("not cleaned up: \(text)") }
      } catch {
        await hosts.close()
        throw error
      }
      state.withLock { _ = $0.dirty.insert(spec) }
      return hosts
    } catch let failure as SystemFailure {
      guard failure.isTemporary || state.withLock({ $0.known.contains(spec) }) else {
        throw failure
      }
      throw HostFailure(.beforeRun, failure.description, status: CommandFailure(failure).status)
    }
  }

  /// After a failure, the next run connects anew.
  func giveBack(_ hosts: ReachedHosts, of spec: HostsSpec, isClean: Bool) async {
    let isHeld = state.withLock { state in
      guard isClean else { return false }
      state.dirty.remove(spec)
      if state.holds { state.idle[spec] = hosts }
      return state.holds
    }
    if !isHeld { await hosts.close() }
  }

  /// Unlocks the held hosts, and cleans up those whose last run could not. Returns what is left.
  func end() async -> [String] {
    let dirty = state.withLock { exchange(&$0.holds, with: false) ? $0.dirty : [] }
    await releaseIdle()
    var left: [String] = []
    for spec in dirty { left += await spec.cleanUp() }
    return left
  }

  private func lock(_ spec: HostsSpec) async throws -> ReachedHosts {
    if let held = state.withLock({ $0.idle.removeValue(forKey: spec) }) { return held }
    do {
      return try await spec.reach()
    } catch let failure as SystemFailure where failure.kind == .addressInUse {
      // Another inventory of this pool may name the same host.
      guard await releaseIdle() else { throw failure }
      return try await spec.reach()
    }
  }

  @discardableResult
  private func releaseIdle() async -> Bool {
    let idle = state.withLock { exchange(&$0.idle, with: [:]) }
    for hosts in idle.values { await hosts.close() }
    return !idle.isEmpty
  }
}
