import Hosts
import TestNeeds
import TestSupport
import Testing

/// The traffic options, from the command line to a verdict.
@Suite(.needs(.processes), .serialized) struct TrafficOptionsTests {
  private static let simulated: [[String]] = [
    ["--rate", "20/s", "--producers", "2", "--consumers", "4", "--prefetch", "0"],
    ["--rate", "50", "--size", "100..2000", "--consumers", "0"],
    ["--rate", "50", "--auto-ack", "--transient", "--resend"],
  ]

  @Test(arguments: simulated) func theSimulatorRunsThem(options: [String]) async throws {
    let run = try await StoatProgram.run(
      ["simulate", "--scenario", "none", "--load", "3s"] + options, timeout: .seconds(120))
    #expect(run.ending == .exited(0), "\(run.output)\(run.errors)")
  }

  /// The other client library sets `no-ack` and the delivery mode itself.
  @Test func rabbitMQCRunsThem() async throws {
    let scratch = try ScratchDirectory()
    let run = try await StoatProgram.run(
      [
        "compare", "--system", "embedded", "--nodes", "1", "--scenario", "none", "--no-control",
        "--load", "1s", "--client", "rabbitmq-c", "--rate", "200", "--auto-ack", "--transient",
        "--quiet", "--runs-directory", scratch.file("runs"),
      ], timeout: .seconds(120))
    #expect(run.ending == .exited(0), "\(run.output)\(run.errors)")
  }

  private static let refused: [([String], String)] = [
    (["--rate", "5", "--set", "publish-interval=1s"], "conflicts with --set publish-interval-ns"),
    (["--size", "1"], "24 bytes to 16MiB"), (["--consumers", "289"], "0 to 288"),
    (["--workload", "lock", "--auto-ack"], "workload lock"),
  ]

  @Test(arguments: refused) func badUsageIsExplained(options: [String], part: String) async throws {
    let run = try await StoatProgram.run(["plan"] + options, timeout: .seconds(60))
    #expect(run.ending == .exited(64))
    #expect(run.errors.contains(part), "\(run.errors)")
  }
}
