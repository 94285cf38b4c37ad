import Hosts
import Program
import Store
import TestNeeds
import TestSupport
import Testing

/// The faults inside a node, against what RabbitMQ's own supervisors log.
@Suite(.needs(.rabbitMQ)) struct ProcessCrashTests {
  @Test func eachKindIsVerifiedAndNoSupervisorGivesUp() async throws {
    let scratch = try ScratchDirectory()
    let scenario = try scratch.write(
      "s.yaml",
      """
      name: s
      summary: Kill each kind of process, and the log writer again at once.
      traffic: {rate: 20}
      tail: 5s
      steps:
        - {at: 2s, fault: crash-member, target: n2}
        - {at: 3s, fault: crash-leader, target: n1}
        - {at: 4s, fault: crash-log-writer, target: n3}
        - {when: step 2 proved, within: 20s, fault: crash-segment-writer, target: n3}
        - {at: 5s, fault: crash-stream-writer, target: n1}
        - {at: 8s, fault: crash-coordinator, target: n2}
        - {at: 9s, fault: crash-channel, target: n2}
      """)
    let result = try await StoatProgram.run(
      [
        "compare", "--rabbitmq", "4.0.5", "--scenario", scenario, "--no-control", "--queue-types",
        "quorum,stream",
      ], in: scratch.path, environment: ["XDG_CACHE_HOME": TestedRabbitMQ.cache],
      timeout: .seconds(900))
    let faults = try Paths.text(of: scratch.file("runs/latest/faults.jsonl"))
    #expect(faults.ranges(of: #""stage":"proved""#).count == 7, "\(faults)\(result.errors)")
    let log = try Paths.text(of: scratch.file("runs/latest/nodes/n3/logs/r3@n3.log"))
    #expect(log.contains("{id,ra_log_wal}") && log.contains("{id,ra_log_segment_writer}"))
    #expect(log.contains("reason: killed") && !log.contains("reached_max_restart_intensity"))
  }
}
