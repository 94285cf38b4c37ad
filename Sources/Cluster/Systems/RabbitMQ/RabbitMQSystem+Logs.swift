package import Harness
import Locks
import LogScans
package import Operations
package import SystemControl

extension RabbitMQSystem: LogFiles {
  private static let maxAlarmLines = 10_000

  /// What the node has logged about trouble since the queues were prepared last, without
  /// the reports of the processes that a fault has killed.
  package func logLines(of node: NodeID, limit: Int) async -> LogReading? {
    var reading = await processes.logLines(
      of: node, matching: LogPattern.rabbitMQ, limit: limit,
      time: { [isSkewed = clocks.withLock { $0[node]?.wasSkewed == true }] in
        isSkewed ? nil : RabbitMQLogTime.unixNanoseconds(of: $0)
      })
    if let lines = reading?.lines { reading?.lines = TerminationNotice.merged(lines, limit: limit) }
    let known = kills.withLock { $0 }
    reading?.lines.removeAll { known.explain($0.line, of: node) }
    return reading
  }

  /// A boot ends the alarms of a node that was killed.
  package func loggedAlarms(of node: NodeID) async -> AlarmLog {
    let name = layout.erlangName(of: node)
    let patterns = [
      LogPattern("set", "limit alarm set on node"), LogPattern("boot", "Starting RabbitMQ"),
      LogPattern("cleared", "limit alarm cleared on node"),
    ]
    let reading = await processes.logLines(
      of: node, matching: patterns, limit: Self.maxAlarmLines,
      time: RabbitMQLogTime.unixNanoseconds(of:))
    var periods: [AlarmPeriod] = []
    var open: [Bool: Int] = [:]
    for line in reading?.lines ?? [] where line.pattern == "boot" || line.line.contains(name) {
      guard let time = line.unixNanoseconds else { continue }
      let isOfMemory = line.line.contains("memory resource")
      for key in line.pattern == "boot" ? [true, false] : [isOfMemory] {
        if let place = open.removeValue(forKey: key) { periods[place].until = time }
      }
      if line.pattern == "set" {
        open[isOfMemory] = periods.count
        periods.append(AlarmPeriod(node: node, from: time))
      }
    }
    let lines = reading?.lines ?? []
    let isCut = patterns.contains { pattern in
      lines.count { $0.pattern == pattern.name } >= Self.maxAlarmLines
    }
    // Any later alarm is missing, so none can be ruled out.
    if isCut, let last = periods.last { periods.append(AlarmPeriod(node: node, from: last.from)) }
    let isSkewed = clocks.withLock { $0[node]?.wasSkewed == true }
    return AlarmLog(periods, isComplete: reading?.isWhole == true && !isSkewed)
  }
}

extension LogPattern {
  /// What RabbitMQ logs when something is wrong with it.
  static let rabbitMQ = [
    LogPattern("inconsistent-database", "inconsistent_database"),
    LogPattern("crash-report", "CRASH REPORT"),
    LogPattern(
      "crash-report", "crasher:", continuedUntil: "ancestors:",
      keeping: ["{rabbit_", "in function ", "in call from ra"], namingQueueAfter: "{process_name,"),
    TerminationNotice.pattern,
    LogPattern("global-hang", "Global hang workaround"),
    LogPattern("partition", "Partial partition detected"),
  ]
}
