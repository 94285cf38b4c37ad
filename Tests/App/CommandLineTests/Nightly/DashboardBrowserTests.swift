import Hosts
import Judging
import Nightly
import Store
import TestNeeds
import TestSupport
import Testing

/// The dashboard of a store with real run directories, in headless Chromium.
@Suite(.needs(.processes)) struct DashboardBrowserTests {
  private static let markup = "<img src=x onerror=alert(1)> & \"more\""
  private static let fixtures = ProjectFiles.root + "/Tests/Fixtures/4bac84a"

  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
  }

  private func execute(_ arguments: [String]) async throws -> CommandResult {
    let environment = ["PATH": "/usr/local/bin:/usr/bin:/bin"]
    return try await LocalHost().run(
      Command("/usr/bin/env", arguments, environment: environment), timeout: .seconds(180))
  }

  /// Publishes a night with a configuration that lost messages and one that passed.
  private func addNight(_ number: Int, to store: NightStore) async throws {
    let id = try #require(NightID("2026-03-0\(number)"))
    let fixtures = ["rabbitmq-loss", "embedded"]
    let cells = [
      Cell(id: CellID(digest: "0123456789ab"), label: Self.markup, settings: []),
      Cell(id: CellID(digest: "ba9876543210"), label: "kill-leader", settings: []),
    ]
    let runs = cells.map { PlannedRun(cell: $0.id, seed: 1, purpose: .fresh) }
    let started = 1_772_330_400 + (number - 1) * 86_400
    try store.save(NightPlan(id: id, started: started, digest: "01", cells: cells, runs: runs))
    try RunDirectory.makeDirectories(store.runsDirectory(of: id))
    for (run, name) in zip(runs, fixtures) {
      let directory = store.runsDirectory(of: id) + "/" + name
      let copy = try await execute(["cp", "-R", Self.fixtures + "/" + name, directory])
      try #require(copy.ending == .exited(0), "\(copy.errors)")
      let bytes = try SmallFile.read(directory + "/results.json")
      let result = try ResultsFile.read(String(decoding: bytes, as: UTF8.self))
      var record = RunRecord(run: run, state: .finished, started: started)
      record.directory = name
      record.outcome = RunOutcome(result, isExpectationExplicit: false)
      try store.save(record, of: id)
    }
    var status = NightStatus()
    status.phase = .ended
    try store.save(status, of: id)
    _ = try NightPublisher.publish(id, in: store)
  }

  @Test(.needs(.chromium)) func leadsFromTheIndexThroughAFindingToALog() async throws {
    let store = try NightStore(creating: scratch.file("the store #1"))
    for number in 1...2 { try await addNight(number, to: store) }
    let server = try await SiteServer(directory: store.path, port: 0)
    let script = ProjectFiles.root + "/scripts/test/try-dashboard"
    let arguments = ["python3", script, "--text", Self.markup, store.path, server.url]
    let result = try await withThrowingTaskGroup(of: Void.self) { group -> CommandResult in
      group.addTask { try await server.run() }
      defer { group.cancelAll() }
      return try await execute(arguments)
    }
    #expect(result.ending == .exited(0), "\(result.errors)")
    let log = "/nights/2026-03-02/runs/rabbitmq-loss/nodes/n1/logs/r1%40n1.log"
    #expect(result.output == "reached \(log)\n")
  }
}
