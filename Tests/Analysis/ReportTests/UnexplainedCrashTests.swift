import Operations
import Testing

@testable import Judging

/// Only a crash that faults do not explain is a finding.
struct UnexplainedCrashTests {
  @Test(
    arguments: [
      ("ra_server_proc", "function_clause", "rabbit_fifo", true, true),
      ("ra_server_proc", "{badmatch,noconnection}", "rabbit_fifo", false, true),
      ("ra_server_proc", "{badmatch,1}", "ra_log", false, true),
      ("ra_server_proc", "{badmatch,1}", "ra_log", true, false),
      ("ra_server_proc", "badarg", "ets", false, false),
      ("ra_log_wal", "{badmatch,{error,enospc}}", "ra_log_wal", false, false),
      ("rabbit_channel", "function_clause", "rabbit_channel", false, true),
      ("rabbit_channel", "{badmatch,{error,nodedown}}", "rabbit_quorum_queue", false, false),
      ("rabbit_channel", "{coordinator_unavailable,q}", "rabbit_queue_type", false, false),
      ("rabbit_reader", "badarg", "rabbit_reader", false, false),
    ] as [(String, String, String, Bool, Bool)])
  func crash(
    process: String, reason: String, module: String, hasDamagedDisk: Bool, isFinding: Bool
  ) throws {
    let report =
      "crash-report: crasher: initial call: \(process):init/1 pid: <0.7.0> "
      + "exception exit: {\(reason), [{\(module),apply,3, [{line,9}]}]}"
    let crash = try #require(
      BrokerCrash(BrokerEvent(kind: .logged, node: NodeID(1), detail: report)))
    let isExplained = crash.isExplainedByFaults(report: report, hasDamagedDisk: hasDamagedDisk)
    let site = isExplained ? nil : crash.signature?.crashSite
    #expect(site == (isFinding ? "\(module):apply/3" : nil))
  }
}
