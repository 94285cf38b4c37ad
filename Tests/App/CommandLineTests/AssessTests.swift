import Foundation
import Hosts
import TestNeeds
import TestSupport
import Testing

/// `stoat assess` from the command line to its page, on the embedded broker.
@Suite(.needs(.processes, gate: .migration)) struct AssessTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  private func assess(_ arguments: [String]) -> [String] {
    [
      "assess", "--system", "embedded", "--nodes", "1", "--quiet", "--runs-directory",
      scratch.file("runs"),
    ] + arguments
  }

  private func directory() throws -> String {
    let names = try FileManager.default.contentsOfDirectory(atPath: scratch.file("runs"))
    let name = try #require(names.first)
    return scratch.file("runs/\(name)")
  }

  @Test func thePageLinksToEachRun() async throws {
    let scenario = try scratch.write(
      "reset.yaml",
      "name: reset\nsummary: Reset.\nsteps:\n  - {at: 1s, fault: reset-clients, target: all}\n")
    let options = ["--load", "3s", "--set", "publish-interval=10ms"]
    let run = try await StoatProgram.run(
      assess(["--scenario", scenario + ",late-mirror"] + options), timeout: .seconds(180))
    #expect(run.ending == .exited(0), "\(run.output)\(run.errors)")
    #expect(run.output.hasSuffix("/assessment.html\n"), "\(run.output)")

    let folder = try directory()
    let page = try String(contentsOfFile: folder + "/assessment.html", encoding: .utf8)
    let links = Set(page.matches(of: #/href="([^"]+)"/#).map { String($0.output.1) })
    #expect(links.count == 2, "\(links)")
    for link in links { #expect(FileManager.default.fileExists(atPath: folder + "/" + link)) }
    #expect(page.contains("no evidence about RabbitMQ") && !page.contains("Known bugs"))
    #expect(page.contains("late-mirror: not applicable"))
    #expect(page.contains("Only the selected scenarios ran"))

    let report = try await StoatProgram.run(["report", folder, "--format", "table"])
    #expect(report.ending == .exited(0) && report.output.contains("reset"), "\(report.errors)")
  }

  @Test func aNamedBugScenarioOnTheSimulatorIsOnThePage() async throws {
    let options = ["assess", "--system", "simulated", "--scenario", "uncommitted-tail", "-q"]
    _ = try await StoatProgram.run(options, in: scratch.path)
    let page = try String(contentsOfFile: directory() + "/assessment.md", encoding: .utf8)
    #expect(page.contains("Not reproduced in 1 run") && !page.contains("Known bugs"))
  }

  @Test func aBudgetInWhichNothingFitsIsInconclusive() async throws {
    let run = try await StoatProgram.run(assess(["--scenario", "none", "--budget", "10s"]))
    #expect(run.ending == .exited(2), "\(run.output)\(run.errors)")
    let page = try String(contentsOfFile: directory() + "/assessment.md", encoding: .utf8)
    #expect(page.contains("none, seed 1: not started"))
  }
}
