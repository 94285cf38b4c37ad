import Environment
import Harness
import Locks
import Operations
import SystemControl

/// Takes the programs through their protocol points, one at a time, so that a loss has one cause.
struct PointDriver {
  /// How long a lost frame goes unnoticed, and how long the last ack of a killed program has.
  static let silence = Duration.milliseconds(300)
  /// How long a program works between two points.
  private static let rest = Duration.seconds(1)

  let proxy: ProxyServer
  let commands: CommandSupervisor
  /// How long a program may take to meet a point, or to recover from one.
  let patience: Duration

  /// Returns how many points fired. It gives up once a program has crashed or hangs.
  func run(_ aims: [PointProgress.Aim]) async throws(SystemFailure) -> Int {
    proxy.freeze.withLock { [commands] in $0 = { commands.freeze($0) } }
    defer {
      proxy.freeze.withLock { $0 = nil }
      proxy.record { ($0.points.armed, $0.points.firing) = ([], nil) }
    }
    commands.noteExits()
    proxy.record { run in
      run.points.exempt.formUnion(
        aims.filter { run.programs[$0.program].hasExited && !run.programs[$0.program].hasCrashed })
    }
    var (pending, count) = (aims, 0)
    while let due = arm(among: pending) {
      _ = await wait { run in
        run.points.firing != nil || due.allSatisfy { run.programs[$0.program].hasExited }
      }
      let fired = proxy.record { run in
        run.points.armed = []
        return run.points.firing?.aim
      }
      guard let fired else {
        // Their other points wait for the same kind of traffic, and would take as long.
        pending.removeAll { aim in due.contains { $0.waitsLike(aim) } }
        continue
      }
      if proxy.record({ $0.points.firing?.isFirstOfTwo != true }) {
        pending.removeAll { $0 == fired }
      }
      count += 1
      if fired.point.kills { try await restart(after: fired) }
      guard await awaitRecovery(from: fired) else { break }
      try? await Task.sleep(for: Self.rest)
    }
    return count
  }

  /// Arms the next point for all programs that still need it, since some may be on standby.
  private func arm(among pending: [PointProgress.Aim]) -> [PointProgress.Aim]? {
    proxy.record { run in
      let open = pending.filter { run.points.applies($0) && !run.programs[$0.program].hasExited }
      guard let point = open.first?.point, !isOver(run) else { return nil }
      (run.points.armed, run.points.firing) = (open.filter { $0.point == point }, nil)
      return run.points.armed
    }
  }

  private func restart(after aim: PointProgress.Aim) async throws(SystemFailure) {
    try? await Task.sleep(for: Self.silence)
    guard (try? await commands.interrupt(aim.program, by: .kill)) != nil else {
      return proxy.record { $0.points.reached[aim] = nil }
    }
    // The kill has missed a program that runs outside of its process group.
    if await !wait(for: .seconds(1), until: { $0.programs[aim.program].connections == 0 }) {
      proxy.record { $0.points.reached[aim] = nil }
    }
    proxy.record { $0.points.firing?.lastWork = .zero }
    try await commands.restore(aim.program, after: .kill)
  }

  /// Returns false if the program does no work any more.
  private func awaitRecovery(from aim: PointProgress.Aim) async -> Bool {
    _ = await wait { run in
      let program = run.programs[aim.program]
      guard let firing = run.points.firing, !program.hasExited else { return true }
      let connectedAt = program.connectedAt ?? .zero
      if aim.point == .nackPublish { return firing.lastWork > firing.at }
      return connectedAt > firing.at && firing.lastWork > connectedAt
    }
    return proxy.record { run in
      guard let firing = run.points.firing else { return false }
      let hasWorked = firing.lastWork > firing.at
      // It has resumed without a new declaration or connection.
      if hasWorked, firing.awaitsReconnect { run.points.exempt.insert(aim) }
      run.points.firing = nil
      return hasWorked || run.programs[aim.program].hasExited
    }
  }

  private func isOver(_ run: Recording) -> Bool {
    Task.isCancelled || run.phase >= .recovery || run.programs.contains(where: \.hasCrashed)
  }

  private func wait(for limit: Duration? = nil, until holds: (Recording) -> Bool) async -> Bool {
    let end = ContinuousClock.now + (limit ?? patience)
    while true {
      let (isMet, mustEnd) = proxy.record { (holds($0), isOver($0)) }
      if isMet || mustEnd || ContinuousClock.now > end { return isMet }
      try? await Task.sleep(for: .milliseconds(20))
    }
  }
}

extension PointProgress.Aim {
  fileprivate func waitsLike(_ other: Self) -> Bool {
    let consuming: Set<ProtocolStep> = [.delivery, .ack]
    let (own, others) = (point.steps, other.point.steps)
    return program == other.program
      && own.isSubset(of: consuming) == others.isSubset(of: consuming)
      && own.isDisjoint(with: consuming) == others.isDisjoint(with: consuming)
  }
}

extension Fault {
  /// The points of a `protocol-faults` step, in their order; empty for any other.
  func aims(among programs: Int) -> [PointProgress.Aim] {
    guard case .protocolFaults(let number, let options) = self else { return [] }
    return options[.points].flatMap { point in
      (0..<programs).filter { $0 + 1 == number ?? $0 + 1 }.map {
        PointProgress.Aim(point: point, program: $0)
      }
    }
  }
}
