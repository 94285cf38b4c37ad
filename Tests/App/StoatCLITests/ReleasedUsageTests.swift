import Hosts
import TestNeeds
import TestSupport
import Testing

/// What each release documented, and every scenario of its library, can still be planned.
@Suite(.needs(.processes)) struct ReleasedUsageTests {
  private static let releases = [
    "b15e2c6", "4bac84a", "135d704f", "8cb222e7", "42de577c", "14fbb79a", "7635f4f4",
  ]
  /// With these, a command needs a running cluster or a finished night, or plans nothing.
  private static let unplannable = ["--attach", "--attach-file", "--merge", "--init", "--slurm"]
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  /// The lines of a file of every release, oldest first, each once.
  private func lines(of name: String) throws -> [String] {
    var seen: Set<Substring> = []
    return try Self.releases.flatMap {
      try ProjectFiles.text("Tests/Fixtures/\($0)/\(name)").split(separator: "\n")
    }.filter { seen.insert($0).inserted }.map(String.init)
  }

  private func expectSuccess(_ arguments: [String]) async throws {
    let result = try await StoatProgram.run(arguments, in: scratch.path)
    #expect(result.succeeded, "stoat \(arguments.joined(separator: " ")): \(result.errors)")
  }

  @Test func everyDocumentedCommandIsPlanned() async throws {
    try await scratch.unpack("7635f4f4/inputs.tar.gz")
    var planned = 0
    for line in try lines(of: "documented.txt") {
      let words = try #require(ShellCommands.find(inShell: line).first)
      let problem = try await usageError(in: words)
      #expect(problem == nil, "\(line)")
      let arguments = Array(words.dropFirst())
      if arguments.contains(where: Self.unplannable.contains) { continue }
      let dryRun = arguments.contains("--dry-run") ? arguments : arguments + ["--dry-run"]
      switch arguments[0] {
      case "plan": try await expectSuccess(arguments)
      case "simulate": try await planSimulation(Array(arguments.dropFirst()))
      case "assess", "explore", "nightly", "rehearse": try await expectSuccess(dryRun)
      case "compare":
        let loads = arguments.contains("--load") ? [] : [["--load", "5m"], ["--load", "2h"]]
        for load in [[]] + loads { try await expectSuccess(dryRun + load) }
      default: continue
      }
      planned += 1
    }
    #expect(planned > 120)
  }

  /// Each line has a scenario and the shortest load that its release accepted.
  @Test func everyLibraryScenarioIsPlannedWithShortAndLongLoads() async throws {
    let rows = try lines(of: "scenarios.txt").map { $0.split(separator: " ").map(String.init) }
    #expect(rows.contains(["application", "125s"]))
    for row in rows {
      for load in [row[1], "2h"] {
        try await expectSuccess(["plan", "--scenario", row[0], "--load", load])
      }
    }
  }

  @Test(arguments: ["", ", load: 5m"])
  func theScenarioApplicationFitsIntoAShortNight(load: String) async throws {
    try scratch.write(
      "nightly.yaml",
      """
      budget: 20m
      seeds: 1
      options: {system: embedded, app: [./web, ./worker], queue-types: quorum\(load)}
      matrix: {scenario: [application]}
      """)
    let result = try await StoatProgram.run(
      ["nightly", "nightly.yaml", "--dry-run", "--allow-apps"], in: scratch.path)
    #expect(result.succeeded && result.output.contains("1 cell"), "\(result.errors)")
    #expect(!result.output.contains("exceeds the budget"))
  }
}
