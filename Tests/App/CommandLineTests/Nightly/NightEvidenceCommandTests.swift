import Foundation
import Hosts
import Judging
import Nightly
import TestNeeds
import TestSupport
import Testing

/// `stoat bundle`, `stoat verify` and `stoat serve` on a store with one stored run.
@Suite(.needs(.processes)) struct NightEvidenceCommandTests {
  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
    let fixture = "Tests/Fixtures/4bac84a/embedded"
    let store = try NightStore(creating: scratch.file("store"))
    let id = try #require(NightID("night"))
    let cell = Cell(id: CellID(digest: "abc"), label: "kill-leader", settings: [])
    let run = PlannedRun(cell: cell.id, seed: 1, purpose: .fresh)
    try store.save(NightPlan(id: id, started: 1, digest: "abc", cells: [cell], runs: [run]))
    var record = RunRecord(run: run, state: .finished, started: 1)
    record.directory = "run"
    let result = try ResultsFile.read(ProjectFiles.text(fixture + "/results.json"))
    record.outcome = RunOutcome(result, isExpectationExplicit: false)
    try store.save(record, of: id)
    var status = NightStatus()
    status.phase = .ended
    try store.save(status, of: id)
    try FileManager.default.copyItem(
      atPath: "\(ProjectFiles.root)/\(fixture)", toPath: store.runsDirectory(of: id) + "/run")
    _ = try NightPublisher.publish(id, in: store)
  }

  private func expectExit(_ status: Int32, _ arguments: String...) async throws {
    let result = try await StoatProgram.run(arguments, in: scratch.path)
    #expect(result.ending == .exited(status), "\(arguments): \(result.output)\(result.errors)")
  }

  @Test func aNightIsBundledSignedAndVerified() async throws {
    let host = LocalHost()
    let keygen = Command(
      "/usr/bin/ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", scratch.file("key")],
      environment: [:])
    let generated = try await host.run(keygen, timeout: .seconds(60))
    try #require(generated.succeeded)
    try scratch.write("signers", "alice " + (host.readText(scratch.file("key.pub")) ?? ""))

    try await expectExit(2, "verify", "store")
    try await expectExit(0, "bundle", "store/latest", "--sign", "key")
    try await expectExit(64, "bundle", "store", "store/latest/runs/inside.tar.gz")
    for path in ["night.tar.gz", "store/nights/night"] {
      try await expectExit(0, "verify", path, "--signers", "signers")
    }
    try await expectExit(65, "check", "night.tar.gz")

    try scratch.write("store/nights/night/summary.md", "All runs passed.\n")
    try await expectExit(65, "verify", "store/latest")
    try await expectExit(0, "bundle", "store", "edited.tar.gz")
    try await expectExit(65, "verify", "edited.tar.gz", "--signers", "signers")
  }

  @Test func servePrintsItsAddressAndRefusesBadArguments() async throws {
    let host = LocalHost()
    let output = scratch.file("output")
    let process = try StoatProgram.start(
      ["serve", "store", "--port", "0"], in: scratch.path, output: output)
    defer { _ = host.signal(process, SIGTERM) }
    let isListening = await eventually { host.readText(output)?.hasSuffix("/\n") == true }
    let address = host.readText(output) ?? ""
    try #require(isListening && address.hasPrefix("http://127.0.0.1:"), "\(address)")
    let port = try #require(Int(address.dropFirst("http://127.0.0.1:".count).dropLast(2)))

    let request = "GET /latest/runs/run/report.html HTTP/1.1\r\nHost: localhost\r\n\r\n"
    let answer = try await host.exchange(
      Array(request.utf8), with: .tcp("127.0.0.1", port: port), until: .hangUp,
      timeout: .seconds(60))
    #expect(answer.starts(with: "HTTP/1.1 200".utf8))
    try await expectExit(64, "serve", "store", "--port", String(port))
    try await expectExit(64, "serve", "store", "--port", "65536")
    try await expectExit(64, "serve", "missing", "--port", "0")
  }
}
