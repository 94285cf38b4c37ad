import Environment
import TestNeeds
import Testing

@testable import Systems

@Suite(.needs(.processes)) struct NodeSettingsTests {
  private func settings(_ lines: [String]) throws(SystemFailure) -> NodeSettings {
    try NodeSettings(lines, of: "n2", partitionHandling: "ignore", netTickSeconds: 5)
  }

  /// The second node has no Mnesia, so its partition handling does not matter.
  @Test(arguments: [["ignore", "5", "true"], ["none", "5", "false"]])
  func whatANodeReportsIsKept(lines: [String]) throws {
    let found = try settings(lines)
    #expect(found.partitionHandling == lines[0])
    #expect(found.netTickSeconds == 5)
  }

  @Test(arguments: [
    (["pause_minority", "5", "true"], "cluster_partition_handling is pause_minority"),
    (["ignore", "120", "true"], "net_ticktime is 120"),
    (["none", "60", "false"], "net_ticktime is 60"), (["ignore"], "unreadable"),
  ])
  func otherSettingsThanThePlansAreRefused(lines: [String], reason: String) {
    let failure = #expect(throws: SystemFailure.self) { try settings(lines) }
    #expect(failure?.description.hasPrefix("n2") == true)
    #expect(failure?.description.contains(reason) == true)
  }
}
