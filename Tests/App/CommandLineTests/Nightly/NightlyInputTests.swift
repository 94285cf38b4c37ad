import Hosts
import TestNeeds
import TestSupport
import Testing

/// The forms of `stoat nightly` that start nothing, and so create nothing.
@Suite(.needs(.processes)) struct NightlyInputTests {
  private static let options = "options: {system: embedded}\n"

  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
    try scratch.write("nightly.yaml", Self.options)
  }

  private var files: [String] { LocalHost().directoryEntries(scratch.path) }

  private func nightly(_ arguments: String) async throws -> CommandResult {
    let words = arguments.split(separator: " ").map { String($0) }
    return try await StoatProgram.run(["nightly"] + words, in: scratch.path)
  }

  @Test(arguments: [
    ("", "--init"), ("missing.yaml", "missing.yaml"), ("nightly.yaml nights", "--store"),
    ("nightly.yaml --init", "--init"), ("nightly.yaml --rebuild", "--store"),
    ("--rebuild", "not a nightly store"), ("--merge", "not a nightly store"),
    ("--merge nowhere", "nowhere"), ("--merge --dry-run", "--dry-run"),
    ("nightly.yaml --jobs 0", "--jobs"), ("nightly.yaml --budget 0s", "--budget"),
    ("nightly.yaml --night ../up", "--night"), ("nightly.yaml --night a --new", "--new"),
    ("nightly.yaml --shard 3/2", "--shard"), ("nightly.yaml --shard 1/2 --new", "--night"),
    ("nightly.yaml --shard 1/2 --slurm", "--shards"), ("- --slurm", "pipe"),
  ])
  func badArgumentsAreUsageErrors(arguments: String, fact: String) async throws {
    let result = try await nightly(arguments)
    #expect(result.ending == .exited(64) && result.errors.contains(fact), "\(result.errors)")
    #expect(files == ["nightly.yaml"])
  }

  @Test(arguments: [
    ("budgt: 1h", "budget"), ("matrix: {node: [3]}", "nodes"), ("seeds: [", "nightly.yaml"),
    ("matrix: {scenario: [kill-leader, kil-all]}", "kill-all"),
    ("matrix: {nodes: [3, 10]}", "nightly.yaml:2"),
  ])
  func theWholeFileIsCheckedFirst(line: String, fact: String) async throws {
    try scratch.write("nightly.yaml", Self.options + line + "\n")
    let result = try await nightly("nightly.yaml")
    #expect(result.ending == .exited(65) && result.errors.contains(fact), "\(result.errors)")
    #expect(files == ["nightly.yaml"])
  }

  @Test func theTemplateIsValid() async throws {
    let template = try await nightly("--init")
    try scratch.write("nightly.yaml", template.output)
    let result = try await StoatProgram.run(
      ["nightly", "nightly.yaml", "--dry-run"], in: scratch.path, timeout: .seconds(300))
    #expect(template.succeeded && result.succeeded, "\(result.errors)")
    #expect(
      ["split-brain", "deposed-leader"].allSatisfy(result.output.contains), "\(result.output)")
    #expect(files == ["nightly.yaml"])
  }

  @Test func aDryRunListsTheCellsWithPathsRelativeToTheFile() async throws {
    try LocalHost().makeDirectory(scratch.file("ci"))
    try scratch.write("ci/mine.yaml", "name: mine\nsummary: No fault.\nsteps: []\n")
    try scratch.write(
      "ci/nightly.yaml",
      """
      budget: 10m
      seeds: 2
      matrix:
        system: [embedded]
        scenario: [kill-leader, mine.yaml]
        nodes: [3, 5]

      """)
    let result = try await nightly("ci/nightly.yaml --dry-run --night tonight")
    #expect(result.succeeded, "\(result.errors)")
    for fact in ["night tonight", "mine", "4 cells, 8 runs", "Estimated time"] {
      #expect(result.output.contains(fact), "\(result.output)")
    }
    #expect(files == ["ci", "nightly.yaml"])
  }
}
