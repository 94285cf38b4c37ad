import Broker
import Coverage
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
    guard host.disk.files.isEmpty || admit(.read, on: host) else { return }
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
    configuration.memoryLimit = settings.memoryLimit
    configuration.planted = settings.planted
    configuration.waitsForHomes = !settings.repeatsRelease
    configuration.repeatsLostGets = settings.repeatsRelease
    configuration.recordsSteps = recordsSteps
    configuration.partitionHandling = settings.partitionHandling
    addLogLine("\(host.name) is listening on a simulated port", level: .info, of: host.id)
    setClock(of: host)
    var actions: [NodeAction] = []
    host.process = SimulatedProcess(
      BrokerNode(
        configuration, recovered: recovered, generator: SeededGenerator(seed: generator.next()),
        at: host.clock.local(executor.now), into: &actions))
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

  /// A node keeps its drift through restarts.
  private func setClock(of host: SimulatedNode) {
    let faults = settings.environment
    var draws = SeededGenerator(seed: settings.seed, stream: 0x636C_6F00 + UInt64(host.id.rawValue))
    host.clock.drift = draws.draw(in: (-faults.clockDrift)...faults.clockDrift)
    guard faults.resetsClocks else { return }
    host.clock.origin = executor.now
    if host.lives > 1 { reach.record(.clockReset) }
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
    mirrors?.losePower(on: node, at: executor.now)
    if node == settings.diskLoser { replaceDisk(of: host) }
    rollback?.restore(host, in: self)
  }

  /// Kills the host, and drops its unsynced writes: all of them, or a part chosen by `tearSeed`.
  func cutPower(of node: NodeID, tearSeed: UInt64?) {
    let host = host(node)
    network.silence(node, true)
    if host.isUp { end(host) }
    let dropped: Int
    if let tearSeed {
      var draws = SeededGenerator(seed: tearSeed, stream: UInt64(node.rawValue))
      dropped = host.disk.losePower(&draws)
    } else {
      dropped = host.disk.dropUnsynced()
    }
    host.diskHealth.notePowerLoss(droppedBytes: dropped)
    mirrors?.losePower(on: node, at: executor.now)
  }

  private func end(_ host: SimulatedNode) {
    probe?(.stopping(host), self)
    if let tick = host.tick { executor.cancel(tick.timer) }
    host.tick = nil
    // What a faulty disk had not accepted yet is lost with the process, as with the power.
    if !host.diskHealth.isHealthy || host.hasIOError {
      mirrors?.losePower(on: host.id, at: executor.now)
    }
    host.end()
    invariants.forget(host.id)
    mirrors?.endProcess(on: host.id, at: executor.now)
  }
}
