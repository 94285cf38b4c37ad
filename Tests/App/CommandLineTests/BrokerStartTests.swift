import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

/// `stoat broker` runs a node in its own process, as `stoat-node broker` does.
@Suite(.needs(.processes, gate: .extended)) struct BrokerStartTests {
  @Test func `signals and exit codes are those of the node`() async throws {
    let scratch = try ScratchDirectory()
    let host = LocalHost()
    let process = try StoatProgram.start(
      [
        "broker", "--listen", "127.91.7.2:0", "--data", scratch.file("data"), "--control",
        scratch.file("control"),
      ], in: scratch.path, output: scratch.file("log"))
    defer { host.signal(process, SIGKILL) }
    #expect(await eventually { host.directoryEntries(scratch.path).contains("control") })
    let program = host.resolvedPath("/proc/\(process.pid)/exe")
    #expect(program == host.resolvedPath(StoatProgram.path("stoat")))
    host.signal(process, SIGTERM)
    #expect(await host.awaitExit(of: [process], timeout: .seconds(30)).isEmpty)
    let log = host.readText(scratch.file("log")) ?? ""
    #expect(log.hasSuffix("[info] shut down gracefully\n"), "\(log)")
  }

  @Test(
    arguments: [
      (["--help"], 0, "--peer-listen ADDRESS:PORT"), (["--lisen", "x"], 64, "'--listen'"),
      (["--listen", "x", "--help"], 0, "--log-limit"), (["-h"], 0, "--segment-size"),
    ] as [([String], Int32, String)])
  func `options are handed on`(options: [String], code: Int32, part: String) async throws {
    let result = try await StoatProgram.run(["broker"] + options)
    #expect(result.ending == .exited(code))
    #expect((result.output + result.errors).contains(part), "\(result.output)\(result.errors)")
  }

  @Test func `the list of commands has it`() async throws {
    #expect(try await StoatProgram.run(["--help"]).output.contains("  broker  "))
  }
}
