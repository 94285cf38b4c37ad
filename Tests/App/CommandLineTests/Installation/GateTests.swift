import Hosts
import TestNeeds
import TestSupport
import Testing

/// The gates together contain every test. The built tests and the real scripts are asked.
@Suite(.needs(.processes)) struct GateTests {
  private let tests =
    StoatProgram.path("stoatPackageTests.xctest") + " --testing-library swift-testing"

  private func lines(of command: String) async throws -> [String] {
    let environment = ["PATH": "/usr/bin:/bin", "STOAT_BUILD": StoatProgram.path("")]
    let result = try await LocalHost().run(
      Command(
        "/bin/sh", ["-c", command], environment: environment, workingDirectory: ProjectFiles.root),
      timeout: .seconds(120))
    try #require(result.succeeded, "\(command): \(result.output.suffix(2000))\(result.errors)")
    return result.output.split(separator: "\n").map(String.init)
  }

  @Test func everyTestRunsInExactlyOneProcess() async throws {
    let jobs = try await lines(
      of: """
        scripts/test/targets --names unit | tr ' ' '\\n'
        scripts/test/jobs process && scripts/test/jobs rabbitMQ
        """)
    let suites = try await lines(of: "\(tests) --list-tests | cut -d/ -f1 | sort -u")
    #expect(suites.contains("CommandLineTests.GateTests"))
    let misplaced = suites.filter { suite in
      jobs.count { suite == $0 || suite.hasPrefix($0 + ".") } != 1
    }
    #expect(misplaced == [])
  }

  /// With no gate selected, each test is disabled and names its own. In the unit tier, a test
  /// without a gate runs in all of them.
  @Test func everyTestOutsideTheUnitTierIsInOneGate() async throws {
    let targets = "\"$(scripts/test/targets process rabbitMQ)\""
    let listed = try await lines(of: "\(tests) --list-tests | grep -E \(targets)")
    let gates = try await lines(
      of: """
        STOAT_GATES= NO_COLOR=1 \(tests) --filter \(targets) 2>&1 |
          sed -nE 's/^[^ ]+ +Test .* skipped: "in the gate (.*)"$/\\1/p'
        """)
    #expect(gates.count == listed.count && !listed.isEmpty)
    #expect(Set(gates).isSubset(of: Gate.allCases.map(\.rawValue)))
  }

  @Test(arguments: Gate.allCases.filter { $0 != .quick })
  func eachGateHasATarget(gate: Gate) async throws {
    #expect(try await recipe(of: "test-\(gate)") == ["STOAT_GATES=\(gate) scripts/test/all"])
  }

  @Test func theLastGateSelectsEverything() async throws {
    #expect(try await recipe(of: "test-all") == ["env -u STOAT_GATES scripts/test/all"])
  }

  @Test func onlyASuiteThatHasBecomeSlowIsNamed() async throws {
    let output = try await lines(
      of: """
        printf '== suite %s: ok after %s s\\n' A.NewTests 31 A.ShortTests 30 \
          CommandLineTests.HostAccidentTests 60 | scripts/test/slow
        """)
    #expect(output.count == 1 && output[0].contains("A.NewTests"))
  }

  private func recipe(of target: String) async throws -> [String] {
    try await lines(of: "make --dry-run --assume-old=test-build \(target)")
  }
}
