import Foundation
import Hosts
import TestNeeds
import TestSupport
import Testing

/// `stoat bundle` and `stoat verify` as processes: exit codes, agents, memory and temporary files.
@Suite(.needs(.processes, gate: .extended)) struct BundleCommandTests {
  private let fixtures = ProjectFiles.root + "/Tests/Fixtures/"
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  private func run(_ program: String, _ arguments: [String]) async throws -> CommandResult {
    let command = Command(
      program, arguments, environment: ["PATH": "/usr/bin:/bin"], workingDirectory: scratch.path)
    return try await LocalHost().run(command, timeout: .seconds(120))
  }

  @Test func aRunWithoutAManifestIsInconclusiveAlsoInABundle() async throws {
    let (stored, bundle) = (fixtures + "b15e2c6/rabbitmq-loss", scratch.file("first.tar.gz"))
    let packed = try await StoatProgram.run(["bundle", stored, bundle])
    #expect(packed.ending == .exited(0), "\(packed.errors)")
    for path in [stored, bundle] {
      let verified = try await StoatProgram.run(["verify", path])
      #expect(verified.ending == .exited(2), "\(verified.output)\(verified.errors)")
    }
  }

  @Test(arguments: ["verify", "check", "report"])
  func noTemporaryFilesRemain(command: String) async throws {
    let temporary = scratch.file("tmp")
    try FileManager.default.createDirectory(atPath: temporary, withIntermediateDirectories: true)
    let damaged = try scratch.write("damaged.tar.gz", "not an archive")
    for (path, status) in [(fixtures + "4bac84a/signed.tar.gz", Int32(0)), (damaged, 65)] {
      let result = try await StoatProgram.run([command, path], environment: ["TMPDIR": temporary])
      #expect(result.ending == .exited(status), "\(result.output)\(result.errors)")
      #expect(LocalHost().directoryEntries(temporary).isEmpty)
    }
  }

  @Test func aKeyWithAPassphraseSignsThroughItsOwnAgent() async throws {
    try FileManager.default.copyItem(
      atPath: fixtures + "4bac84a/embedded", toPath: scratch.file("run"))
    let script = """
      set -e
      trap 'ssh-agent -k >/dev/null' EXIT
      ssh-keygen -q -t ed25519 -N '' -f key
      ssh-add -q key
      ssh-keygen -q -p -P '' -N passphrase -f key
      printf 'alice\\t%s\\n' "$(cat key.pub)" >signers
      "$0" bundle run --sign key
      "$0" verify run.tar.gz --signers signers
      """
    let result = try await run(
      "/usr/bin/ssh-agent",
      ["-a", scratch.file("agent"), "/bin/sh", "-c", script, StoatProgram.path("stoat")])
    #expect(result.succeeded, "\(result.output)\(result.errors)")
    #expect(result.output.contains("for alice with"))
  }

  /// Adds 1 GiB of zeros to a run as concatenated gzip members, verifies the bundle, and prints the
  /// exit code and the peak memory in KiB.
  private static let largeBundle = """
    import gzip, io, json, resource, subprocess, sys, tarfile
    stoat, run = sys.argv[1:]
    manifest = json.load(open(run + "/manifest.json"))
    digest = "49bc20df15e412a64472421e13fe86ff1c5165e18b2afccf160d4dc19fe68a14"
    manifest["files"].append({"path": "large.log", "sha256": digest})
    with open(run + "/manifest.json", "w") as file:
        json.dump(manifest, file)
    rest = io.BytesIO()
    with tarfile.open(fileobj=rest, mode="w") as archive:
        archive.add(run, "run")
    large = tarfile.TarInfo("run/large.log")
    large.size = 1 << 30
    with open("large.tar.gz", "wb") as file:
        file.write(gzip.compress(large.tobuf()) + gzip.compress(bytes(1 << 20)) * 1024)
        file.write(gzip.compress(rest.getvalue()))
    status = subprocess.run([stoat, "verify", "large.tar.gz"], stdout=sys.stderr).returncode
    print(status, resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)
    """

  @Test func aMemberOfOneGiBNeedsUnder100MB() async throws {
    let stored = scratch.file("run")
    try FileManager.default.copyItem(atPath: fixtures + "4bac84a/embedded", toPath: stored)
    let result = try await run(
      "/usr/bin/python3", ["-c", Self.largeBundle, StoatProgram.path("stoat"), stored])
    let figures = result.output.split(whereSeparator: \.isWhitespace).compactMap { Int($0) }
    try #require(figures.count == 2, "\(result.errors)")
    #expect(figures[0] == 0, "\(result.errors)")
    #expect(figures[1] * 1_024 < 100_000_000)
  }
}
