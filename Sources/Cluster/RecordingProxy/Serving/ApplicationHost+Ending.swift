import Applications
import Environment
import Harness
import Locks
import Operations
import SystemControl

// How the commands end after the load.
extension ApplicationHost {
  /// For a check, patterns or a migration, the programs first get time to finish their work.
  func endCommands() async throws {
    let programs = Array(application.commands.indices)
    var (isFinished, isOutboxEmpty) = (true, true)
    if lacksFeature {
      await commands.stopAll()
      return await proxy.close()
    }
    await commands.stopGenerators()
    work?.drain()
    let now = proxy.record { $0.now }
    work?.change { $0.loadEnd = now }
    if !application.options.checks.isEmpty || work != nil || migration?.hasOwnClients == false {
      isOutboxEmpty = try await awaitOutbox()
      await commands.stop(
        programs: proxy.record { run in programs.filter { !run.programs[$0].isConsumer } })
      isFinished = try await awaitBacklog()
    }
    // A program that keeps publishing always has a backlog, and its check must allow for that.
    let isPublishing = proxy.record { run in
      run.programs.contains { run.now - ($0.lastArrival ?? .zero) < ProgramWatch.idleTime }
    }
    let isCutShort = !isOutboxEmpty || (!isFinished && !isPublishing)
    work?.change { $0.isCutShort = isCutShort }
    await commands.stop(programs: programs)
    try await commands.runChecks(isCutShort: isCutShort)
    await commands.stopAll()
    // Their last bytes may still be on the way.
    try await Task.sleep(for: .milliseconds(500))
    await proxy.close()
  }

  /// Waits while promises are being kept, or while the programs publish what the generators have
  /// left. Returns false if that still goes on at the deadline.
  private func awaitOutbox() async throws -> Bool {
    let (start, patience) = (ContinuousClock.now, LivenessPlan(plan).progressDeadline)
    var (lowest, lowestAt) = (Int.max, start)
    while true {
      let (open, now) = (work?.record.unfinished, ContinuousClock.now)
      if let open, open < lowest { (lowest, lowestAt) = (open, now) }
      let isCompleting = lowest > 0 && open != nil && now < lowestAt + patience
      let isRelaying =
        !application.options.generators.isEmpty
        && (open == nil || !application.options.checks.isEmpty) && proxy.record { $0.isPublishing }
      // Only a check will tell whether the last promises were kept, or a resend is still due.
      let mayResend = proxy.record { run in run.lastUnconfirmed.map { run.now - $0 < patience } }
      let isRecent =
        work != nil && open == nil && (now < start + ProgramWatch.idleTime || mayResend == true)
      guard isCompleting || isRelaying || isRecent else { return true }
      let limit = plan.deadlines.drain * (isCompleting ? LivenessPlan.drainExtension : 1)
      if now > start + limit { return false }
      try await Task.sleep(for: .milliseconds(250))
      poll()
    }
  }

  /// Waits until the queues that lead to a consumer are empty, for as long as their backlog reaches
  /// new lows. Returns whether they are.
  private func awaitBacklog() async throws -> Bool {
    let names = proxy.record { run in
      run.topology.queues.filter { $0.exists && ($0.hasConsumer || $0.deadLetterExchange != nil) }
        .map(\.plan.name)
    }
    guard let inspected = system as? any QueueInspection else { return false }
    let patience = LivenessPlan(plan).progressDeadline
    let end = ContinuousClock.now + plan.deadlines.drain * LivenessPlan.drainExtension
    var (lowest, lowestAt, emptyPolls) = (Int.max, ContinuousClock.now, 0)
    while ContinuousClock.now < min(end, lowestAt + patience) {
      try await Task.sleep(for: .milliseconds(250))
      poll()
      var backlog: Int?
      for node in serving.withLock({ $0 }) where backlog == nil {
        guard let states = try? await inspected.queueStates(names, on: node),
          states.allSatisfy({ $0.ready != nil })
        else { continue }
        backlog = states.reduce(0) { $0 + ($1.ready ?? 0) + ($1.unacknowledged ?? 0) }
      }
      // A message may be between two queues, or still be handled after an early ack.
      emptyPolls = backlog == 0 ? emptyPolls + 1 : 0
      if emptyPolls == 4 { return true }
      if let backlog, backlog < lowest { (lowest, lowestAt) = (backlog, .now) }
    }
    return false
  }
}
