import CanonicalJSON
import Hosts
import TestNeeds
import TestSupport
import Testing

/// The stock program opens a run of the example program, and the reverse.
@Suite(.needs(.processes, gate: .extended)) struct ExtendedRunsTests {
  private let fixtures = ProjectFiles.root + "/Tests/Fixtures/"
  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
  }

  private func run(_ program: String, _ arguments: [String]) async throws -> CommandResult {
    let environment = [
      "PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": "/tmp", "STOAT": StoatProgram.path("stoat"),
    ]
    return try await LocalHost().run(
      Command(program, arguments, environment: environment, workingDirectory: scratch.path),
      timeout: .seconds(60))
  }

  private func stock(_ arguments: String...) async throws -> CommandResult {
    try await run(StoatProgram.path("stoat"), arguments)
  }

  private func extended(_ arguments: String...) async throws -> CommandResult {
    try await run(StoatProgram.path("prompt-stoat"), arguments)
  }

  @Test func aNewRunOpensInBothPrograms() async throws {
    let made = try await extended(
      "compare", "--system", "simulated", "--scenario", "none", "--kinds", "quorum", "--no-control",
      "--load", "5s", "--seed", "1", "--workload", "burst", "--set", "burst-messages=10", "--set",
      "burst-interval-ns=1000000000", "--set", "hold-ns=0", "--require", "prompt-delivery",
      "--expect", "quorum:prompt-delivery=held")
    try #require(made.ending == .exited(0), "\(made.output)\(made.errors)")
    #expect(made.output.contains(#/prompt-delivery +held/#), "\(made.output)")
    let path = try #require(LocalHost().resolvedPath(scratch.file("runs/latest")))
    let results = try #require(LocalHost().readText(path + "/results.json"))
    let document = try JSONValue(parsing: results)
    #expect(try SchemaValidator(document: "results.schema.json").closed.accepts(document))
    #expect(document["run"]?["reproduce"]?.text().contains("prompt-stoat") == true)

    let verified = try await extended("verify", path)
    #expect(verified.ending == .exited(0), "\(verified.output)")
    try await expectStockProgramOpens(path)

    let count = #/(?s)("guarantee": *"prompt-delivery".*?"violations": *)0/#
    let altered = results.replacing(count, maxReplacements: 1) { String($0.output.1) + "7" }
    try scratch.write("runs/latest/results.json", altered)
    let differing = try await extended("verify", path)
    #expect(differing.output.contains("prompt-delivery: the added checker gives another result"))
    #expect(differing.output.contains("was recorded as 7 and is now 0"), "\(differing.output)")
  }

  @Test func theStoredRunOpens() async throws {
    try await expectStockProgramOpens(fixtures + "extensions-1/run")
  }

  @Test func explanationsAndStoresNameTheUncheckedGuarantee() async throws {
    let copy = scratch.file("run")
    _ = try await run("/bin/cp", ["-r", fixtures + "extensions-1/run", copy])
    let explained = try await stock("check", "--explain", copy)
    #expect(explained.output.contains("No guarantee that this program checks is violated"))
    #expect(explained.output.contains("cannot check prompt-delivery"), "\(explained.output)")
    let headline = try await stock("report", copy).output
    #expect(headline.contains("inconclusive, and this program cannot check prompt-delivery"))

    let store = scratch.file("store")
    _ = try await run("/bin/cp", ["-r", fixtures + "nightly-store-1", store])
    #expect(try await !stock("nightly", "--store", store, "--rebuild").errors.contains("cannot"))
    let night = try #require(LocalHost().resolvedPath(store + "/latest"))
    _ = try await run("/bin/mkdir", ["-p", night + "/runs"])
    _ = try await run("/bin/mv", [copy, night + "/runs/"])
    let rebuilt = try await stock("nightly", "--store", store, "--rebuild")
    #expect(rebuilt.errors.contains("cannot check prompt-delivery"), "\(rebuilt.errors)")
  }

  @Test func theExtendedProgramOpensAStockRun() async throws {
    let path = fixtures + "4bac84a/embedded"
    let verified = try await extended("verify", path)
    #expect(verified.ending == .exited(0), "\(verified.output)")
    #expect(!verified.output.contains("prompt-delivery"))
    let checked = try await extended("check", "--json", "--checker", "prompt-delivery", path)
    let line = try #require(try Self.lines(of: checked).last, "\(checked.errors)")
    #expect(line["checker"] == "prompt-delivery")
  }

  private static func lines(of result: CommandResult) throws -> [JSONValue] {
    try result.output.split(separator: "\n").map { try JSONValue(parsing: String($0)) }
  }

  private func expectStockProgramOpens(_ path: String) async throws {
    let bundle = scratch.file("run.tar.gz")
    let packed = try await stock("bundle", path, bundle)
    #expect(packed.ending == .exited(0), "\(packed.errors)")
    for subject in [path, bundle] {
      let verified = try await stock("verify", subject)
      #expect(verified.ending == .exited(2), "\(verified.output)")
      #expect(verified.output.contains("? prompt-delivery: not checked again"))
      #expect(verified.output.contains("the verdict depends on it"))
    }

    let checked = try await stock("check", "--json", path)
    #expect(checked.ending == .exited(2), "\(checked.errors)")
    let lines = try Self.lines(of: checked)
    #expect(lines.first { $0["checker"] == "ledger" }?["verdict"] == "valid")
    #expect(lines.first { $0["checker"] == "prompt-delivery" }?["verdict"] == "unknown")

    for format in ["text", "markdown", "html", "json", "junit", "table", "matrix"] {
      let report = try await stock("report", "--format", format, path)
      #expect(report.ending == .exited(0), "\(format): \(report.errors)")
      #expect(report.output.contains("prompt-delivery"), "\(format)")
      #expect(report.errors.contains("cannot check prompt-delivery"), "\(format)")
      if format == "json" { #expect(try JSONValue(parsing: report.output)["verdict"] == "unknown") }
    }

    let replayed = try await stock("replay", path)
    let shrunk = try await stock("shrink", path, "--output", "bug.yaml")
    for refusal in [replayed, shrunk] {
      #expect(refusal.ending == .exited(69))
      #expect(refusal.errors.contains("the workload burst and the checker of prompt-delivery"))
    }
    let updated = try await stock("check", "--update", path)
    #expect(updated.ending == .exited(69))

    let recount = ProjectFiles.root + "/scripts/recount"
    let recounted = try await run("/usr/bin/env", ["python3", recount, path])
    #expect(recounted.ending == .exited(0), "\(recounted.output)\(recounted.errors)")
    #expect(recounted.output.contains(#/not recounted.*prompt-delivery/#))
  }
}
