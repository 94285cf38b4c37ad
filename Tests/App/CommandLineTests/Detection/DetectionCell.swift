import CanonicalJSON
import Glibc
import Harness
import Hosts
import Judging
import Scenarios
import Store
import TestSupport
import Testing

@testable import Execution
@testable import Planning
@testable import Program

/// One command, run with one row's options and one planted bug or none.
struct DetectionCell: Sendable {
  enum Subcommand: String, CaseIterable { case compare, assess, explore, nightly }

  struct Outcome: Sendable {
    var status: Int32
    var output: String
    var harms: Set<Harm> = []
    var exemptions: [Exemption] = []
  }

  private static let program =
    getenv("STOAT_MATRIX_PROGRAM").map { String(cString: $0) } ?? StoatProgram.path("stoat")

  let row: MatrixRow
  let bug: String?
  let command: Subcommand

  var name: String { "\(row.name), \(bug ?? "honest"), \(command.rawValue)" }
  private var bugs: [String] { (row.acceptsLoss ? ["M1"] : []) + (bug.map { [$0] } ?? []) }
  private var system: [String] {
    ["--system", "simulated", "--kinds", row.kinds, "--seed", "1"]
      + bugs.flatMap { ["--plant-bug", $0] }
  }

  func run() async throws -> Outcome {
    let scratch = try ScratchDirectory()
    defer { withExtendedLifetime(scratch) {} }
    try scratch.write("row.yaml", row.yaml)
    var arguments = [command == .assess ? "assess" : "compare", "--scenario", "row.yaml"] + system
    if let expectation = row.expectation { arguments += ["--expect", expectation] }
    if command == .nightly { arguments = ["nightly", try scratch.write("night.yaml", night)] }
    var outcome = try await stoat(arguments, in: scratch)
    let run = try #require(runDirectory(in: scratch.path), "\(name): \(outcome.output)")
    let result = try ResultsFile.read(Paths.text(of: run.results))
    var spec = try #require(try RunSpec(in: run))
    if command == .explore {
      let yaml = ScenarioDraft(spec: spec).yaml
      outcome = try await retest(yaml, in: scratch)
      spec = try ScenarioDraft(yaml: yaml, file: "draft").spec(seed: 1, system: spec.system)
        .adaptedToSimulator
    }
    // Earlier releases ran without a witness, which a queue that may lose messages does not get.
    for index in spec.plan.queues.indices where result.rules < .evidence {
      spec.plan.queues[index].requirements.set(.atLeastOnce, isRequired: false)
    }
    let replay = try await onOwnThread { [spec] in try Harm.all(in: spec) }
    if command != .explore {
      // The replay counts neither churned nor routed messages.
      let confirmed = result.run.queues.reduce(0) { sum, queue in
        sum + (queue.finding(.atLeastOnce)?.exercises.first?.count ?? queue.count(.confirmed) ?? 0)
      }
      #expect(replay.confirmed == confirmed, "\(name): the replay differs")
    }
    let excused = RunFindings(result, for: .assessment).violations.compactMap(\.exemption)
    outcome.exemptions =
      excused + result.run.queues.flatMap(\.findings).flatMap(\.exemptions).map(\.exemption)
    outcome.harms = row.acceptsLoss ? replay.harms.subtracting([.lost]) : replay.harms
    return outcome
  }

  private var night: String {
    var options = "system: simulated, kinds: '\(row.kinds)', scenario: row.yaml"
    if !bugs.isEmpty { options += ", plant-bug: \(bugs)" }
    if let expectation = row.expectation { options += ", expect: '\(expectation)'" }
    let accepted = "accepted: [{queue-type: quorum, guarantee: at-least-once, reason: Known.}]"
    return "seeds: [1]\noptions: {\(options)}\n" + (row.acceptsLoss ? accepted : "")
  }

  /// A search takes no scenario, but it first retests those of its corpus.
  private func retest(_ yaml: String, in scratch: ScratchDirectory) async throws -> Outcome {
    let search = ["explore", "--corpus", "corpus", "--runs", "1", "--jobs", "1"] + system
    _ = try await stoat(search, in: scratch)
    let files = LocalHost().directoryEntries(scratch.file("corpus"))
    let regression: JSONValue = [
      "signature": ["guarantee": "integrity"], "seed": .hex(1), "clean_retests": 0,
      "scenario": .string(yaml),
    ]
    let corpus: JSONValue = [
      "format": "stoat-corpus", "version": 1, "runs": 0, "regressions": .array([regression]),
    ]
    let file = try #require(files.first { $0.hasSuffix(".json") })
    try scratch.write("corpus/" + file, corpus.text())
    return try await stoat(search, in: scratch)
  }

  private func stoat(_ arguments: [String], in scratch: ScratchDirectory) async throws -> Outcome {
    let command = Command(
      Self.program, arguments + ["-q"], environment: ["PATH": "/usr/bin:/bin", "HOME": "/tmp"],
      workingDirectory: scratch.path)
    let result = try await LocalHost().run(command, timeout: .seconds(300))
    let status: Int32 = if case .exited(let code) = result.ending { Int32(code) } else { -1 }
    return Outcome(status: status, output: result.output + result.errors)
  }

  private func runDirectory(in path: String) -> RunDirectory? {
    if path.hasSuffix("-\(row.name)-1") { return RunDirectory(existing: path) }
    for name in LocalHost().directoryEntries(path) {
      if let found = runDirectory(in: "\(path)/\(name)") { return found }
    }
    return nil
  }
}
