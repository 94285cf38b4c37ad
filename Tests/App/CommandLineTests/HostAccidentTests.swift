import Hosts
import TestNeeds
import TestSupport
import Testing

/// Nights on three SSH hosts in namespaces; Tests/Programs/ssh_nights.py has the expectations.
@Suite(.needs(.processes, .root)) struct HostAccidentTests {
  /// They mostly wait, so several run at a time.
  @Test(arguments: [
    ["unreachable", "firewall", "sshd", "late"], ["doctor", "reboot", "full_disk", "meddling"],
  ])
  func noAccidentIsBlamedOnTheBroker(accidents: [String]) async throws {
    let program = ProjectFiles.root + "/Tests/Programs/ssh_nights.py"
    try await withThrowingDiscardingTaskGroup { group in
      for accident in accidents {
        group.addTask {
          let command = Command(
            "/usr/bin/python3", ["-B", program, StoatProgram.path("stoat"), accident])
          let result = try await LocalHost().run(command, timeout: .seconds(900))
          #expect(result.succeeded, "\(accident): \(result.errors)\(result.output)")
        }
      }
    }
  }
}
