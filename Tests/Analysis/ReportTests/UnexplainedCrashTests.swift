import Operations
import Testing

@testable import Judging

/// Only a crash that faults do not explain is a finding.
struct UnexplainedCrashTests {
  private static let mismatch = "no match of right hand side value"
  private static let sender = "osiris_replica_reader:maybe_send_committed_offset/1"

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
      ("rabbit_channel", "{badmatch,{error,einval}}", "osiris_log", false, true),
      ("rabbit_channel", "{badmatch,{error,einval}}", "osiris_log", true, false),
      ("rabbit_channel", "{badmatch,{error,{khepri,x}}}", "rabbit_db_binding", false, true),
      ("rabbit_channel", "{badmatch,{error,timeout}}", "rabbit_db_binding", false, false),
      ("rabbit_channel", "{badmatch,{error,not_found}}", "rabbit_quorum_queue", false, false),
      ("rabbit_channel", "{badmatch,{error,not_found}}", "ra", false, false),
      ("rabbit_channel", "normal", "gen_server2", false, false),
      ("rabbit_channel", "{badmatch,{error,not_found}}", "rabbit_exchange", false, true),
      ("rabbit_channel", "{badmatch,{error,not_found}}", "mc_amqpl", false, true),
      ("rabbit_channel", "terminating", "application_controller", false, false),
      ("rabbit_channel", "badarg", "application_controller", false, true),
      ("rabbit_channel", "terminating", "rabbit_channel", false, true),
      ("osiris_writer", "{badmatch,1}", "osiris_log", false, true),
      ("osiris_replica_reader", "killed", "gen_server", false, false),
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

  @Test(
    arguments: [
      (
        "osiris_replica_reader", "{error,einval} in function osiris_replica_reader:do_sendfile/1",
        true
      ),
      (
        "osiris_replica_reader", "{error,other} in function osiris_replica_reader:do_sendfile/1",
        false
      ),
      ("osiris_replica_reader", "{error,einval} in function osiris_log:read_header/1", false),
      (
        "osiris_replica_reader", "{bad_return_value,missing_file} in function gen_server:init_it/6",
        true
      ),
      ("osiris_writer", "{bad_return_value,missing_file} in function gen_server:init_it/6", false),
      ("osiris_replica_reader", "\(Self.mismatch) noconnect in function  \(Self.sender)", true),
      ("osiris_replica_reader", "\(Self.mismatch) nosuspend in function  \(Self.sender)", false),
      ("osiris_replica_reader", "\(Self.mismatch) noconnect in function  osiris_log:a/1", false),
      ("rabbit_fifo_dlx_worker", "{error,ra_command_failed} in function  gen_server:a/8", true),
      ("rabbit_fifo_dlx_worker", "{error,other} in function  gen_server:a/8", false),
      ("ra_server_proc", "{error,ra_command_failed} in function  gen_server:a/8", false),
    ] as [(String, String, Bool)])
  func onlyALostPeerExplainsTheEndOfItsHelper(process: String, error: String, isExplained: Bool)
    throws
  {
    let report = "crash-report: crasher: initial call: \(process):init/1 exception exit: \(error)"
    let crash = try #require(
      BrokerCrash(BrokerEvent(kind: .logged, node: NodeID(1), detail: report)))
    #expect(crash.isExplainedByFaults(report: report, hasDamagedDisk: false) == isExplained)
  }
}
