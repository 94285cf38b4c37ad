import Broker
import Environment
import Harness
import Operations

/// Processes begin, stand still and end.
extension SimulatedCluster {
  /// Starts a node's process, which serves clients after a while.
  func launch(_ node: NodeID) {
    let host = host(node)
    guard !host.isUp else { return }
    network.silence(node, false)
    host.begin()
    let life = host.lives
    let time = Duration.milliseconds(generator.draw(in: 300...1_500))
    executor.schedule(at: executor.now + time) { [self] in
      host.reach(life: life) { [self] in boot(host) }
    }
  }

  private func boot(_ host: SimulatedNode) {
    var recovery = JournalRecovery()
    let recovered: RecoveredJournal
    do throws(JournalDamage) {
      for file in host.disk.files { try recovery.read(file: file.number, file.bytes) }
      recovered = try recovery.finish()
    } catch {
      // These disks keep what they have synced, so the journal is wrong, not the disk.
      violate("\(host.id) cannot read its journal: \(error.description)")
      return end(host)
    }
    var configuration = NodeConfiguration(
      name: host.name, cluster: ids.map(\.description))
    configuration.netTick = settings.netTick
    configuration.segmentSize = settings.segmentSize
    configuration.logs = settings.logs
    configuration.planted = settings.planted
    configuration.partitionHandling = settings.partitionHandling
    addLogLine("\(host.name) is listening on a simulated port", level: .info, of: host.id)
    var actions: [NodeAction] = []
    host.process = SimulatedProcess(
      BrokerNode(
        configuration, recovered: recovered, generator: SeededGenerator(seed: generator.next()),
        at: executor.now, into: &actions))
    if let mirrors {
      mirrors.failures.record(.booted, on: host.id, at: executor.now)
      host.process?.ask { $0.recordMirrorNotices() }
    }
    perform(actions, of: host)
    wake(host)
    beat(host, life: host.lives)
    lookAtMembers(of: host)
    inspectMirrors(of: host, after: nil)
  }

  /// Ends a process at once; its system ends its connections behind what it had sent.
  func kill(_ node: NodeID) {
    let host = host(node)
    guard host.isUp else { return }
    for client in host.clients { endConnection(client, "connection reset by peer") }
    for other in ids where other != node { hangUp(on: self.host(other), from: host) }
    end(host)
  }

  /// The host of a node is gone: nothing more is heard of it, and its disk has what it has.
  func killHost(_ node: NodeID) {
    let host = host(node)
    network.silence(node, true)
    if host.isUp { end(host) }
    host.disk.losePower(&generator)
    mirrors?.failures.record(.lostPower, on: node, at: executor.now)
    guard node == settings.diskLoser else { return }
    mirrors?.failures.record(.lostDisk, on: node, at: executor.now)
    readLogs(of: host)
    lostDisks.append(host.disk.logs)
    host.disk = SimulatedDisk()
  }

  private func end(_ host: SimulatedNode) {
    if let tick = host.tick { executor.cancel(tick.timer) }
    host.tick = nil
    host.end()
    invariants.forget(host.id)
    mirrors?.endProcess(on: host.id, at: executor.now)
  }
}

/// Files take their time.
extension SimulatedCluster {
  func perform(_ action: JournalAction, of host: SimulatedNode) {
    switch action {
    case .create(let file): host.disk.create(file)
    case .write(let place, let bytes): host.disk.write(bytes, at: place)
    case .sync(let file):
      let sync = host.disk.beginSync()
      finish(on: host, after: syncTime()) { host in
        host.disk.finishSync(sync, of: file)
        return .synced(file)
      }
    case .read(let place, let count):
      finish(on: host, after: .microseconds(100)) { .read(place, $0.disk.read(count, at: place)) }
    case .delete(let file):
      host.disk.delete(file)
      let sync = host.disk.beginSync()
      finish(on: host, after: syncTime()) { host in
        host.disk.finishSync(sync, of: nil)
        return .deleted(file)
      }
    case .stopWriters, .resumeWriters: break
    case .stop(let damage):
      violate("\(host.id) stopped on a journal error: \(damage.description)")
      kill(host.id)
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
