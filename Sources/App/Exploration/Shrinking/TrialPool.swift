import Campaign
import Scenarios

/// Runs trials side by side, one per runner.
struct TrialPool: Sendable {
  /// A scenario and its seed.
  struct Request: Sendable {
    var draft: ScenarioDraft
    var seed: UInt64
  }

  private let runners: [TrialRunner]

  init(
    system: SystemSpec, jobs: Int, runsDirectory: String,
    warn: @escaping @Sendable (String) -> Void
  ) {
    let gate = BootGate()
    runners = (0..<max(1, jobs)).map { _ in
      TrialRunner(system: system, runsDirectory: runsDirectory, bootGate: gate, warn: warn)
    }
  }

  var size: Int { runners.count }

  /// The results of at most `size` requests, in their order.
  func run(_ requests: [Request]) async -> [TrialResult] {
    await withTaskGroup(of: (index: Int, result: TrialResult).self) { group in
      for (index, request) in requests.enumerated() {
        let runner = runners[index]
        group.addTask { (index, await runner.run(request.draft, seed: request.seed)) }
      }
      var finished: [(index: Int, result: TrialResult)] = []
      for await outcome in group { finished.append(outcome) }
      return finished.sorted { $0.index < $1.index }.map { $0.result }
    }
  }

  /// Runs a trial that writes its run directory even in the simulator.
  func record(_ request: Request) async -> TrialResult {
    await runners[0].record(request.draft, seed: request.seed)
  }

  func discard(_ result: TrialResult) async {
    await runners[0].discard(result)
  }

  /// Ends all trials and clusters, and returns what could not be ended.
  func stop() async -> [String] {
    await withTaskGroup(of: [String].self) { group in
      for runner in runners { group.addTask { await runner.stop() } }
      var remaining: [String] = []
      for await leftovers in group { remaining += leftovers }
      return remaining
    }
  }
}
