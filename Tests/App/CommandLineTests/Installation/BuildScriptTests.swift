import Hosts
import TestNeeds
import TestSupport
import Testing

/// The scripts around the build and the tests.
@Suite(.needs(.processes)) struct BuildScriptTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  private func run(_ line: String, _ variables: [String: String] = [:]) async throws
    -> CommandResult
  {
    let path = ["PATH": LocalHost.environment["PATH"] ?? "", "HOME": scratch.path]
    return try await LocalHost().run(
      Command(
        "/bin/sh", ["-c", line], environment: variables.merging(path) { $1 },
        workingDirectory: ProjectFiles.root), timeout: .seconds(120))
  }

  @Test(arguments: [
    ("fuse3", "3.10.5", false), ("libssh", "0.9.6", false), ("fuse3", "3.12.0", true),
  ])
  func bootstrapNamesALibraryThatIsTooOld(name: String, version: String, suffices: Bool)
    async throws
  {
    try scratch.write("\(name).pc", "Name: \(name)\nDescription: -\nVersion: \(version)\n")
    let result = try await run(
      "scripts/bootstrap --no-rabbitmq --check", ["PKG_CONFIG_PATH": scratch.path])
    #expect(result.succeeded == suffices, "\(result.errors)")
    #expect(result.errors.contains("\(name) \(version) is too old") != suffices)
  }

  @Test(arguments: [0, 3] as [Int32])
  func aBuildShowsItsOutputOnlyIfItFails(status: Int32) async throws {
    let build = try scratch.script(
      "build", "echo '[1/2] Compiling A a.swift'; echo 'a diagnostic' >&2; exit \(status)")
    let result = try await run("scripts/build/progress \(build)")
    #expect(result.ending == .exited(status) && result.output.count { $0 == "\n" } == 1)
    #expect(result.errors == (status == 0 ? "" : "[1/2] Compiling A a.swift\na diagnostic\n"))
  }

  /// Uses the real output of these tests, so that a change in its format cannot hide an omission.
  @Test func anOmittedTestIsListedAndFailsOnlyCI() async throws {
    let tests = StoatProgram.path("stoatPackageTests.xctest") + " --testing-library swift-testing"
    let log = scratch.file("log")
    // Without --filter, a suite that starts processes is disabled.
    _ = try await run("\(tests) --skip '^(?!CommandLineTests(.PlanAndExportTests|$))' >\(log) 2>&1")
    let listed = try await run("scripts/test/omissions <\(log)")
    #expect(listed.succeeded && listed.output.hasPrefix("== NOT TESTED: starts processes"))
    #expect(listed.output.contains("PlanAndExportTests"))
    let ci = ["STOAT_CI": "1"]
    #expect(try await run("scripts/test/omissions <\(log)", ci).ending == .exited(1))
    #expect(try await run("grep -v skipped \(log) | scripts/test/omissions", ci).succeeded)
  }
}
