import Operations
import TestNeeds
import Testing

@testable import Systems

/// Only the processes that died with a killed one are left out of a node's crash reports.
@Suite(.needs(.processes)) struct ProcessKillsTests {
  @Test(arguments: [
    ("10.5", 1, "exit: killed", true), ("09.9", 1, "exit: killed", false),
    ("11.1", 1, "exit: killed", false), ("10.5", 2, "exit: killed", false),
    ("10.5", 1, "error: bad key: killed", false),
    ("10.5", 1, "exit: {killed,{gen_server,call,[a]}}", true),
    ("11.1", 1, "exit: {killed,{gen_server,call,[a]}}", false),
  ])
  func entry(second: String, node: UInt32, reason: String, isExplained: Bool) {
    var kills = ProcessKills()
    kills.add(on: NodeID(1), at: 10_000_000_000)
    let entry = "1970-01-01 00:00:\(second)00000+00:00 [error] <0.7.0> crasher: exception \(reason)"
    #expect(kills.explain(entry, of: NodeID(node)) == isExplained)
  }

  @Test(arguments: [
    ("14.9", 1, "exit: killed", true), ("15.1", 1, "exit: killed", false),
    ("12.0", 2, "exit: killed", false), ("12.0", 1, "error: no match of right hand side", false),
  ])
  func aLongerAftermathExplainsNoOtherCrash(
    second: String, node: UInt32, reason: String, isExplained: Bool
  ) {
    var kills = ProcessKills()
    kills.add(on: NodeID(1), at: 10_000_000_000, aftermath: .seconds(5))
    let entry = "1970-01-01 00:00:\(second)00000+00:00 [error] <0.7.0> crasher: exception \(reason)"
    #expect(kills.explain(entry, of: NodeID(node)) == isExplained)
  }
}
