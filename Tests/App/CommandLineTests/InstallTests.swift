import Foundation
import Glibc
import Hosts
import Store
import TestSupport
import Testing

/// What `make install` leaves works without this directory and without Swift.
@Suite(.enabled(if: geteuid() == 0, "chroot needs root: run the tests as root, as CI does"))
struct InstallTests {
  private let scratch: ScratchDirectory
  private let root: String

  init() throws {
    scratch = try ScratchDirectory()
    root = ProjectFiles.root
  }

  private func run(
    _ program: String, _ arguments: [String], _ seconds: Int = 60
  ) async throws -> CommandResult {
    try await LocalHost().run(
      Command(program, arguments, environment: ProcessInfo.processInfo.environment),
      timeout: .seconds(seconds))
  }

  @Test func itRunsWithNothingButTheLibrariesThatItNames() async throws {
    let prefix = scratch.file("usr")
    let installed = try await run(root + "/scripts/install", [prefix], 600)
    try #require(installed.succeeded, "\(installed.errors)")
    let program = prefix + "/bin/stoat"
    for file in ["man/man1/stoat.compare.1", "bash-completion/completions/stoat"] {
      #expect(LocalHost().readText("\(prefix)/share/\(file)")?.contains("--scenario") == true)
    }

    // Another root, with the program, what it loads, and a run in one file.
    let jail = scratch.file("jail")
    let loaded = try await run("/usr/bin/ldd", [program])
    #expect(!loaded.output.contains("swift") && !loaded.output.contains("rabbitmq"))
    for word in loaded.output.split(whereSeparator: \.isWhitespace) where word.hasPrefix("/") {
      let target = jail + word
      try RunDirectory.makeDirectories((target as NSString).deletingLastPathComponent)
      try SmallFile.replace(target, with: try SmallFile.read(String(word)))
      chmod(target, 0o755)
    }
    try SmallFile.replace(jail + "/stoat", with: try SmallFile.read(program, limit: 1 << 28))
    chmod(jail + "/stoat", 0o755)
    let stored = scratch.file("stored")
    try FileManager.default.copyItem(
      atPath: root + "/Tests/App/CommandLineTests/Runs/lost-unproved", toPath: stored)
    _ = try await StoatProgram.run(["check", "--update", stored])
    let packed = try await StoatProgram.run(["bundle", stored, jail + "/run.tar.gz"])
    #expect(packed.ending == .exited(0), "\(packed.errors)")
    // libdispatch traps if it finds no /proc while its workers are busy.
    try RunDirectory.makeDirectories(jail + "/proc")
    let namespaces = ["--mount", "--pid", "--fork", "--mount-proc=\(jail)/proc"]
    let verified = try await run(
      "/usr/bin/unshare", namespaces + ["/usr/sbin/chroot", jail, "/stoat", "verify", "run.tar.gz"])
    #expect(verified.ending == .exited(0), "\(verified.output)\(verified.errors)")
    #expect(verified.output.hasSuffix("verified\n"))
  }
}
