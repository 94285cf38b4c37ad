import Evidence
import Program
import Glibc
import Judging
import Nightly
import TestNeeds
import TestSupport
import Testing

/// A night of only the canary, run in this process.
@Suite(.needs(.processes)) struct CanaryRunTests {
  @Test func `the canary is detected, and adopted after a kill before its record`() async throws {
    // As in `stoat`: a stopped node leaves sockets that nobody reads.
    signal(SIGPIPE, SIG_IGN)
    let scratch = try ScratchDirectory()
    defer { withExtendedLifetime(scratch) {} }
    let store = try NightStore(creating: scratch.file("store"))
    let id = try #require(NightID("night"))
    let run = PlannedRun(cell: Canary.cellID, seed: Canary.seed, purpose: .canary)
    try store.save(NightPlan(id: id, started: 1, digest: "0123", cells: [], runs: [run]))
    let cells = [try Canary.cell()]
    func makeNight() async throws -> RunRecord? {
      let runner = NightRunner(store: store, night: id, cells: cells, jobs: 1, shard: nil) { _ in }
      _ = try await runner.run()
      return try store.night(id).records.first
    }

    let first = try #require(try await makeNight())
    #expect(first.outcome?.findings.contains { $0.signature.guarantee == "at-least-once" } == true)
    let name = try #require(first.directory)
    let directory = "\(store.runsDirectory(of: id))/\(name)"

    var interrupted = RunRecord(run: run, state: .started, started: first.started)
    interrupted.directory = name
    try store.save(interrupted, of: id)
    for file in ["report.html", "manifest.json"] { unlink("\(directory)/\(file)") }
    let adopted = try #require(try await makeNight())
    #expect(adopted.state == .finished && adopted.directory == name)
    #expect(adopted.outcome?.findings == first.outcome?.findings)
    #expect(Paths.readableEntries(of: store.runsDirectory(of: id)) == [name])
    #expect(try RunVerification(of: directory).isGood == true)
  }
}
