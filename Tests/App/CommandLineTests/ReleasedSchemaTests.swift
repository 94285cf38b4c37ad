import CanonicalJSON
import Hosts
import TestNeeds
import TestSupport
import Testing

/// Output that keeps its version is valid under the schemas that releases published for it.
@Suite(.needs(.processes)) struct ReleasedSchemaTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  @discardableResult
  private func stoat(_ line: String) async throws -> String {
    let result = try await StoatProgram.run(
      line.split(separator: " ").map(String.init), in: scratch.path, timeout: .seconds(300))
    #expect([.exited(0), .exited(1)].contains(result.ending), "\(line): \(result.errors)")
    return result.output
  }

  private func text(_ name: String) throws -> String {
    try #require(LocalHost().readText(scratch.file(name), limit: 64 << 20))
  }

  /// Validates against today's schema, which must describe every key, and against the releases'.
  private func expectValid(_ documents: [String], by schema: String, of releases: [String])
    async throws
  {
    let current = try SchemaValidator(document: schema)
    var validators = [("current", current), ("current, without further keys", current.closed)]
    for release in releases {
      try await scratch.unpack("\(release)/schemas.tar.gz")
      let released = SchemaValidator(root: try JSONValue(parsing: text(schema)))
      validators.append((release, released.opened(like: current)))
    }
    #expect(!documents.isEmpty)
    for value in try documents.map({ try JSONValue(parsing: $0) }) {
      for (name, validator) in validators {
        #expect(try validator.accepts(value), "\(schema), \(name): \(value.text().prefix(200))")
      }
    }
  }

  @Test func aNightWithFindingsIsValid() async throws {
    try scratch.write(
      "nightly.yaml",
      """
      seeds: 1
      options: {system: simulated, queue-types: "mirrored,quorum", rate: 10}
      matrix: {scenario: [split-brain]}
      """)
    try await stoat("nightly nightly.yaml --store store --night first -q")
    let releases = ["135d704f", "8cb222e7", "42de577c", "14fbb79a", "7635f4f4"]
    try await expectValid(
      [text("store/latest/summary.json")], by: "nightly-summary.schema.json", of: releases)

    let runs = "store/latest/runs/"
    let names = LocalHost().directoryEntries(scratch.file(runs)).filter { $0 != "latest" }
    try await expectValid(
      names.map { try text(runs + $0 + "/results.json") }, by: "results.schema.json", of: releases)

    let run = try #require(names.first { $0.contains("split-brain") })
    try await stoat("export \(runs)\(run) run.jsonl")
    var seen: Set<JSONValue?> = []
    let examples = try text("run.jsonl").split(separator: "\n").map(String.init).filter {
      let line = try JSONValue(parsing: $0)
      let keys = ["stoat", "event", "action", "outcome", "answer", "kind", "stage"]
      return seen.insert(.array(keys.map { line[$0] ?? .null })).inserted
    }
    try await expectValid(examples, by: "history.schema.json", of: Array(releases.suffix(3)))
  }

  @Test(arguments: ["application-4.tar.gz", "7635f4f4/traced.tar.gz"])
  func theResultsOfApplicationsAndTracesAreValid(fixture: String) async throws {
    let results = try await stoat(
      "report \(ProjectFiles.root)/Tests/Fixtures/\(fixture) --format json")
    try await expectValid([results], by: "results.schema.json", of: ["14fbb79a", "7635f4f4"])
  }

  @Test func aPublishedSchemaAllowsFurtherKeysAndNames() async throws {
    let results = try await stoat(
      "report \(ProjectFiles.root)/Tests/Fixtures/7635f4f4/traced.tar.gz --format json")
    let validator = try SchemaValidator(document: "results.schema.json")
    for (old, new) in [("\"nodes\":", "\"later\": 1, \"nodes\":"), ("\"net-tick\"", "\"later\"")] {
      let changed = try JSONValue(parsing: results.replacing(old, with: new))
      #expect(try validator.accepts(changed) && !validator.closed.accepts(changed), "\(new)")
    }
    for name in ["results", "nightly-summary", "history"] {
      let schema = try ProjectFiles.text("docs/\(name).schema.json")
      #expect(!schema.contains("additionalProperties"), "\(name)")
    }
  }
}
