import Environment
import Judging
import Operations
import Testing

@testable import Report

struct BrokerCrashTests {
  private static func event(_ detail: String, node: UInt32 = 1) -> BrokerEvent {
    BrokerEvent(kind: .logged, node: NodeID(node), detail: detail)
  }

  private static func report(pid: Int) -> String {
    "crash-report: [error] <0.\(pid).0>   crasher: initial call: a_channel:init/1 pid: "
      + "<0.\(pid).0> exception exit: {{gone,<0.\(pid).0>}, [{a_queue,consume,3, [{line,9}]}]}"
  }

  @Test(
    arguments: [
      (report(pid: 7), "a_channel:init/1", "{gone,<id>} in a_queue:consume/3"),
      (
        "crash-report: crasher: initial call: a:b/0 exception error: bad argument in function  "
          + "c:d/2 (c.erl, line 4)", "a:b/0", "bad argument in c:d/2"
      ),
      (
        "crash-report: CRASH REPORT Process store with 0 neighbours exited with reason: eio in "
          + "e:f/1 line 3", "store", "eio in e:f/1"
      ),
      ("crash-report: [error] <0.1.0>   crasher:", "unknown", "unknown"),
    ] as [(String, String, String)])
  func processAndReasonAreRead(detail: String, process: String, reason: String) throws {
    let crash = try #require(BrokerCrash(Self.event(detail)))
    #expect(crash.process == process)
    #expect(crash.reason == reason)
  }

  @Test func theStateInALongReasonDoesNotSplitAGroup() {
    var result = SampleResult.compare
    result.run.timeline.brokerEvents = ["a,", "b,"].map { item in
      let detail =
        "crash-report: crasher: initial call: a:b/0 exception error: {bad_return,{stop,["
        + String(repeating: item, count: 90) + "c]}} in function  c:d/2 (c.erl, line 4)"
      return BrokerRecord(at: SampleResult.at(20), Self.event(detail))
    }
    #expect(result.run.crashGroups.map(\.crash.reason) == ["{bad_return,{stop,[_]}} in c:d/2"])
  }

  @Test func equalCrashesAreOneGroup() {
    var result = SampleResult.compare
    let events = [
      Self.event(Self.report(pid: 7)), Self.event(Self.report(pid: 8), node: 2),
      Self.event("crash: Fatal error: <x>"), Self.event("partition: Partial partition detected"),
    ]
    result.run.timeline.brokerEvents = events.map { BrokerRecord(at: SampleResult.at(20), $0) }
    let groups = result.run.crashGroups
    #expect(groups.map(\.count) == [2, 1])
    #expect(groups.first?.nodes == [NodeID(1), NodeID(2)])
    #expect(RunReport(result).markdown.contains("| unknown | \\<x\\> | 1 | n1 | 20.0 s |"))
    #expect(RunReport(result, traces: nil).html.contains(">&lt;x&gt;</td>"))
  }
}
