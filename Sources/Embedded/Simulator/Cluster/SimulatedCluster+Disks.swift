import Broker
import Environment
import Harness
import Operations

/// Carries out journal actions as `JournalFiles` does: ENOSPC is reported at the next sync, and EIO
/// ends the process.
extension SimulatedCluster {
  func perform(_ action: JournalAction, of host: SimulatedNode) {
    guard !host.hasIOError else { return }
    switch action {
    case .create(let file):
      if admit(.write, on: host, needsSpace: true) { host.disk.create(file) }
    case .write(let place, let bytes):
      guard !host.hasRejectedWrite else { return }
      let grows =
        !host.diskHealth.isHealthy && place.offset + bytes.count > host.disk.size(of: place.file)
      if admit(.write, on: host, needsSpace: grows) { host.disk.write(bytes, at: place) }
    case .sync(let file): sync(file, on: host)
    case .read(let place, let count):
      guard admit(.read, on: host) else { return }
      finish(on: host, after: .microseconds(100)) { .read(place, $0.disk.read(count, at: place)) }
    case .delete(let file):
      host.disk.delete(file)
      guard admit(.sync, on: host) else { return }
      let number = host.disk.beginSync()
      finish(on: host, after: syncTime()) { host in
        host.disk.finishSync(number, of: nil)
        return .deleted(file)
      }
    case .stopWriters, .resumeWriters: break
    case .stop(let damage):
      violate("\(host.id) stopped on a journal error: \(damage.description)")
      kill(host.id)
    }
  }

  /// Gives a stopped node an empty disk. Entries that were committed with the old one stay valid.
  func replaceDisk(of host: SimulatedNode) {
    mirrors?.failures.record(.lostDisk, on: host.id, at: executor.now)
    readLogs(of: host)
    lostDisks.append(host.disk.logs)
    host.disk = SimulatedDisk()
  }

  /// Applies the disk's faults to an operation, and returns whether it succeeds.
  func admit(_ operation: DiskOperation, on host: SimulatedNode, needsSpace: Bool = false) -> Bool {
    switch host.diskHealth.attempt(operation, needsSpace: needsSpace) {
    case .done(let delay):
      if delay > .zero { host.diskFreeAt = max(host.diskFreeAt, executor.now) + delay }
      return true
    case .noSpace: host.hasRejectedWrite = true
    case .ioError:
      host.hasIOError = true
      let life = host.lives
      // In a turn of its own, after the node's other actions and its earlier disk operations.
      executor.schedule(at: max(host.diskFreeAt, executor.now)) { [self] in
        host.reach(life: life) { [self] in
          addLogLine(
            "exiting: cannot \(operation.rawValue) the journal", level: .error, of: host.id)
          kill(host.id)
        }
      }
    }
    return false
  }

  private func sync(_ file: UInt32, on host: SimulatedNode) {
    if host.hasRejectedWrite {
      host.hasRejectedWrite = false
      return finish(on: host, after: .microseconds(100)) { _ in .noSpace(file) }
    }
    guard admit(.sync, on: host) else { return }
    let number = host.disk.beginSync()
    finish(on: host, after: syncTime()) { host in
      host.disk.finishSync(number, of: file)
      return .synced(file)
    }
  }

  /// Mostly a few milliseconds, sometimes many, as disks are.
  private func syncTime() -> Duration {
    let isSlow = generator.draw(below: 100) == 0
    return .microseconds(generator.draw(in: isSlow ? 20_000...200_000 : 200...4_000))
  }

  /// Does something to the disk once all before it is done, and tells the process, if it still is.
  private func finish(
    on host: SimulatedNode, after time: Duration,
    _ change: @escaping (SimulatedNode) -> JournalEvent
  ) {
    let life = host.lives
    host.diskFreeAt = max(host.diskFreeAt, executor.now) + time
    executor.schedule(at: host.diskFreeAt) { [self] in
      // The system ends a sync without its process, but not without power.
      guard host.lives == life, !network.isSilent(host.id) else { return }
      let event = change(host)
      host.reach(life: life) { [self] in feed(.disk(event), to: host) }
    }
  }
}
