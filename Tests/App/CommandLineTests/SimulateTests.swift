import Hosts
import TestNeeds
import TestSupport
import Testing

/// `stoat simulate` as a user runs it, beside the same broker in real processes.
@Suite(.needs(.processes, gate: .extended), .serialized) struct SimulateTests {
  private let scratch: ScratchDirectory
  private let host = LocalHost()

  init() throws {
    scratch = try ScratchDirectory()
  }

  /// All hosts lose their power, and with it what they had not synced (one its whole disk); then a
  /// node restarts, and another one is cut off.
  private static let powerLoss = """
    name: power-loss
    summary: All hosts lose their power, a node restarts, another one is cut off.
    tail: 4s
    steps:
      - at: 3s
        fault: kill-host
        target: all
      - after: 1s
        fault: start
        target: step 0
      - after: 4s
        fault: restart
        target: random
      - after: 3s
        fault: isolate
        target: random
      - after: 2s
        fault: heal
    """

  /// The leader is cut off from those who follow it, with some of its clients.
  private static let lonelyLeader = """
    name: lonely-leader
    summary: The leader is cut off from its followers, and comes back.
    tail: 5s
    steps:
      - at: 2s
        fault: isolate
        target: leader
      - after: 7s
        fault: heal
    """

  private func schedule(_ text: String) throws -> String {
    let path = scratch.file("schedule.yaml")
    try host.write(text, to: path)
    return path
  }

  /// Addresses, hash seeds and the time of day differ between processes; a run must not.
  @Test func tenProcessesTakeTheSameCourse() async throws {
    let path = try schedule(Self.powerLoss)
    var digests: Set<String> = []
    for _ in 0..<10 {
      let run = try await StoatProgram.run(
        ["simulate", "--seed", "7", "--schedule", path, "--lose-disk", "n3", "--digest"],
        timeout: .seconds(300))
      #expect(run.ending == .exited(0), "\(run.output)\(run.errors)")
      let line = try #require(run.output.split(separator: "\n").first { $0.hasPrefix("seed 7: ") })
      #expect(line.count == "seed 7: ".count + 64)
      digests.insert(String(line))
    }
    #expect(digests.count == 1)
  }

  @Test func faultsAreDrawnForAShortLoad() async throws {
    let run = try await StoatProgram.run(["simulate", "--load", "5s"], timeout: .seconds(120))
    #expect(run.ending == .exited(0), "\(run.output)\(run.errors)")
  }

  /// The simulator runs what real processes run: one mistake in it shows in both.
  @Test func aPlantedMistakeShowsInVirtualTimeAndInProcesses() async throws {
    let path = try schedule(Self.lonelyLeader)
    let plan = ["--schedule", path, "--kinds", "quorum"]
    let honest = try await StoatProgram.run(["simulate"] + plan, timeout: .seconds(120))
    #expect(honest.ending == .exited(0), "\(honest.output)\(honest.errors)")
    let mistaken = plan + ["--plant-bug", "M1"]
    let simulated = try await StoatProgram.run(
      ["simulate"] + mistaken, in: scratch.path, timeout: .seconds(120))
    #expect(simulated.ending == .exited(1) && simulated.output.contains("at-least-once violated"))
    #expect(simulated.output.contains("1 of 1 seeds failed"), "\(simulated.output)")
    #expect(simulated.output.contains("run of seed 1: "), "\(simulated.output)")
    let real = try await StoatProgram.run(
      ["compare", "--system", "embedded", "--no-control", "--expect", "quorum:lost>0"] + mistaken,
      in: scratch.path, timeout: .seconds(300))
    #expect(real.ending == .exited(0), "\(real.output)\(real.errors)")
  }
}
