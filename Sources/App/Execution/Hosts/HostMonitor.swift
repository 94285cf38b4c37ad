import Environment
import Hosts
import Locks
import Operations
import RemoteHosts
import Running
import SystemControl
import Systems

/// Probes the hosts of a run from its boot to its teardown, and ends a run that cannot finish.
final class HostMonitor: Sendable {
  private struct State {
    var health: HostHealth
    var system: (any HostedSystem)?
    /// By host: the ticks since its agent last answered. A stalled controller makes no ticks.
    var silence: [String: Int] = [:]
    /// By host: `ReachedHost.unansweredCalls` when it was last compared.
    var unanswered: [String: Int]
    /// By host: `HostProbe.foreignKills` at the last probe.
    var kills: [String: Int] = [:]
    var hasFailedStep = false
    var isHopeless = false
  }

  private static let tick = Duration.seconds(1)
  /// A host that freezes for longer can miss a net tick.
  private static let silentTicks = 4
  /// How long a run waits for a host, so that it can still prove a loss.
  private static let patience = Duration.seconds(75)

  private let hosts: [ReachedHost]
  private let faultsEndNodes: Bool
  private let clock = MonotonicClock()
  private let state: Lock<State>

  /// Without hosts, it does nothing. Failpoints and disk faults end nodes without a signal.
  init(_ hosts: [ReachedHost], faultsEndNodes: Bool = false) {
    self.faultsEndNodes = faultsEndNodes
    self.hosts = hosts
    let unanswered = hosts.reduce(into: [:]) { $0[$1.host.name] = $1.unansweredCalls }
    state = Lock(State(health: HostHealth(hosts: hosts.map(\.host.name)), unanswered: unanswered))
  }

  /// Why the run is spoiled; nil while no host has failed.
  var failure: HostFailure? {
    let outages = outages(by: clock)
    return outages.isEmpty ? nil : HostFailure(.duringRun, outages.summary)
  }

  /// The outages so far, in the time of a history.
  func outages(by runClock: MonotonicClock) -> [HostOutage] {
    noteUnansweredCalls()
    let offset: Duration = runClock.now() - clock.now()
    return state.withLock { $0.health.outages }.map { outage in
      HostOutage(
        of: outage.host, outage.state, from: max(.zero, outage.from + offset),
        to: outage.to.map { max(.zero, $0 + offset) })
    }
  }

  func attach(_ system: any SystemControl.System) {
    state.withLock { $0.system = system as? any HostedSystem }
  }

  /// A step that a host failure prevented, such as a restart, leaves the cluster broken.
  func observe(_ signal: RunSignal) {
    guard case .event(let event) = signal, case .fault(let fault) = event.event,
      fault.stage == .failed
    else { return }
    state.withLock { $0.hasFailedStep = true }
  }

  /// Probes the hosts while `body` runs.
  func watching<Value>(_ body: () async -> Value) async -> Value {
    if hosts.isEmpty { return await body() }
    return await withDiscardingTaskGroup { group in
      for host in hosts {
        group.addTask { await Self.everyTick { await self.probe(host) } }
        group.addTask { await Self.everyTick { await self.probePath(to: host) } }
        group.addTask { await Self.everyTick { await self.probePaths(from: host) } }
      }
      group.addTask { await Self.everyTick(self.decide) }
      defer { group.cancelAll() }
      return await body()
    }
  }

  /// Runs one part of a run. Throws `HostFailure` if a host failed before it, or made it fail.
  func guarding<Value: Sendable>(_ part: @escaping @Sendable () async throws -> Value) async throws
    -> Value
  {
    if hosts.isEmpty { return try await part() }
    do {
      if let failure { throw failure }
      return try await withThrowingTaskGroup(of: Value?.self) { group in
        group.addTask { try await part() }
        group.addTask {
          while !self.state.withLock({ $0.isHopeless }) { try await Task.sleep(for: Self.tick / 5) }
          return nil
        }
        defer { group.cancelAll() }
        guard let value = try await group.next() ?? nil else { throw CancellationError() }
        return value
      }
    } catch {
      throw await cause(of: error)
    }
  }

  /// The host failure behind an error, or else the error. A probe may take a moment to show it.
  func cause(of error: any Error) async -> any Error {
    if hosts.isEmpty || Task.isCancelled { return error }
    if failure == nil { try? await Task.sleep(for: Self.tick * 2) }
    guard let failure else { return error }
    state.withLock { $0.isHopeless = true }
    return failure
  }

  // MARK: - Probes

  private static func everyTick(_ work: () async -> Void) async {
    repeat { await work() } while (try? await Task.sleep(for: tick)) != nil
  }

  private func probe(_ host: ReachedHost) async {
    let (name, start) = (host.host.name, clock.now())
    guard let found = try? await host.probe() else { return }
    let kills = state.withLock { state in
      state.silence[name] = 0
      return state.kills.updateValue(found.foreignKills, forKey: name) ?? .max
    }
    var results: [HostHealth.Sign: Bool] = [.contact(name): true, .disk(name): !found.isDiskFull]
    let wasKilled = found.foreignKills > kills && !faultsEndNodes
    results[.processes(name)] = wasKilled ? false : try? await isRunIntact(on: host)
    noteUnansweredCalls()
    state.withLock { [results] in $0.health.note(results, begunAt: start, at: clock.now()) }
  }

  /// Whether the run's proxy and its directory are still there.
  private func isRunIntact(on host: ReachedHost) async throws -> Bool {
    guard let system = state.withLock({ $0.system }),
      let relay = system.processes.relay(on: host.host.name),
      let place = hosts.firstIndex(where: { $0.host.name == host.host.name })
    else { return true }
    let process = try await host.host.state(of: relay)
    let files = try await host.host.files(at: [system.nodeLayout.sites[place].networkDirectory])
    // The teardown may have begun in the meantime.
    return process != .over && files != [nil] || system.processes.relay(on: host.host.name) == nil
  }

  private func probePaths(from host: ReachedHost) async {
    guard let port = state.withLock({ $0.system })?.nodeLayout.probePort else { return }
    let (peers, start) = (hosts.filter { $0.address != host.address }, clock.now())
    guard let found = try? await host.probe(peers, port: port) else { return }
    let results: [HostHealth.Sign: Bool] = peers.filter(hasListener).reduce(into: [:]) {
      $0[.path(.init(from: host.host.name, to: $1.host.name))] = found.reached.contains($1.address)
    }
    state.withLock { $0.health.note(results, begunAt: start, at: clock.now()) }
  }

  /// Clients connect directly, even if SSH goes through a jump host.
  private func probePath(to host: ReachedHost) async {
    guard let port = state.withLock({ $0.system })?.nodeLayout.probePort else { return }
    let start = clock.now()
    let isOpen = await HostProbe.reaches(host.address, port: port)
    guard hasListener(host) else { return }
    state.withLock {
      $0.health.note([.path(.init(to: host.host.name)): isOpen], begunAt: start, at: clock.now())
    }
  }

  /// The listener ends with the host's proxy, at the teardown.
  private func hasListener(_ host: ReachedHost) -> Bool {
    state.withLock { $0.system }?.processes.relay(on: host.host.name) != nil
  }

  /// Any call counts, because an outage can fall between two probes.
  private func noteUnansweredCalls() {
    state.withLock { state in
      for host in hosts {
        let (name, count, now) = (host.host.name, host.unansweredCalls, clock.now())
        let hasFailed = state.unanswered.updateValue(count, forKey: name) != count
        if hasFailed || state.silence[name, default: 0] > Self.silentTicks {
          state.health.note([.contact(name): false], begunAt: now, at: now)
        }
      }
    }
  }

  private func decide() {
    noteUnansweredCalls()
    let lost = state.withLock { state -> [ReachedHost] in
      for host in hosts { state.silence[host.host.name, default: 0] += 1 }
      for outage in state.health.outages {
        let isFinal = outage.state == .reset || outage.state == .diskFull || state.hasFailedStep
        // After its own partition, a cluster may never recover.
        let end = outage.state == .isolated ? clock.now() : outage.to ?? clock.now()
        if isFinal || end - outage.from > Self.patience { state.isHopeless = true }
      }
      return state.isHopeless ? hosts.filter { state.health.isOutOfContact($0.host.name) } : []
    }
    for host in lost { host.abandon() }
  }
}
