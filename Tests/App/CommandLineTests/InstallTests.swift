import Foundation
import Glibc
import Hosts
import Store
import TestNeeds
import TestSupport
import Testing

/// What `make install` leaves works without this directory and without Swift.
@Suite(.needs(.processes, .releaseBuild, .root, gate: .extended)) struct InstallTests {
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

  /// Through a symbolic link, the recount finds its modules and the stoat that it came with.
  private func expectRecount(of stored: String, installedIn prefix: String) async throws {
    let link = scratch.file("link")
    try #require(symlink(prefix + "/bin/stoat-recount", link) == 0)
    let result = try await LocalHost().run(
      Command(link, [stored], environment: ["PATH": "/usr/local/bin:/usr/bin:/bin"]),
      timeout: .seconds(60))
    #expect(result.ending == .exited(0), "\(result.output)\(result.errors)")
    #expect(!FileManager.default.fileExists(atPath: prefix + "/share/stoat/recounting/__pycache__"))
  }

  @Test func itRunsWithNothingButTheLibrariesThatItNames() async throws {
    let prefix = scratch.file("usr")
    let installed = try await run(root + "/scripts/install", [prefix], 600)
    try #require(installed.succeeded, "\(installed.errors)")
    let program = prefix + "/bin/stoat"
    for file in ["man/man1/stoat.compare.1", "bash-completion/completions/stoat"] {
      #expect(LocalHost().readText("\(prefix)/share/\(file)")?.contains("--scenario") == true)
    }
    #expect(LocalHost().readText(prefix + "/share/stoat/schemas/hosts.schema.json") != nil)

    // Another root, with the program, what it loads, and a run in one file.
    let jail = scratch.file("jail")
    let loaded = try await run("/usr/bin/ldd", [program])
    #expect(!loaded.output.contains("swift") && !loaded.output.contains("rabbitmq"))
    #expect(!loaded.output.contains("fuse") && !loaded.output.contains("sqlite"))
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
    try await expectRecount(of: stored, installedIn: prefix)
    let spaced = scratch.file("my stoat")
    try #require(symlink(program, spaced) == 0)
    let checked = try await run(spaced, ["check", stored])
    #expect(checked.output.contains("Next: '\(spaced)' check --explain"), "\(checked.output)")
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
