import DiskControl
import Glibc
import Hosts
import TestSupport
import Testing

/// A `stoat-node disk` process, mounted over a scratch directory.
struct MountedDisk {
  let scratch: ScratchDirectory
  let process: ProcessIdentity

  var directory: String { scratch.file("data") }

  /// Runs `body` with a mounted disk, and unmounts it afterwards.
  static func with(_ body: (MountedDisk) async throws -> Void) async throws {
    let scratch = try ScratchDirectory()
    try LocalHost().makeDirectory(scratch.file("data"))
    try scratch.write("data/old", "from before the mount")
    let arguments = ["disk", "--directory", "data", "--control", "control", "--max-lifetime", "2h"]
    let daemon = Daemon(
      StoatProgram.path("stoat-node"), arguments, environment: ["PATH": "/usr/bin:/bin"],
      workingDirectory: scratch.path, output: scratch.file("log"))
    let disk = MountedDisk(scratch: scratch, process: try LocalHost().spawn(daemon))
    do {
      let isUp = await eventually {
        (try? await disk.answer(to: "status")) != nil || !LocalHost().isAlive(disk.process)
      }
      try #require(
        isUp && LocalHost().isAlive(disk.process),
        "\(LocalHost().readText(scratch.file("log")) ?? "")")
      try await body(disk)
    } catch {
      await disk.stop()
      throw error
    }
    await disk.stop()
  }

  func path(_ name: String) -> String { "\(directory)/\(name)" }

  func text(_ name: String) -> String? { LocalHost().readText(path(name)) }

  func answer(to line: String) async throws -> String {
    let bytes = try await LocalHost().exchange(
      Array("\(line)\n".utf8), with: .unix(scratch.file("control")), until: .hangUp,
      timeout: .seconds(30))
    return String(decoding: bytes, as: UTF8.self)
  }

  @discardableResult
  func send(_ command: DiskCommand) async throws -> DiskStatus {
    let line = try await answer(to: command.line)
    return try #require(DiskStatus(line: line), "\(line)")
  }

  /// Appends to a file. Returns the first error, or 0.
  @discardableResult
  func append(_ text: String, to name: String, syncing: Bool = false) -> Int32 {
    let descriptor = open(path(name), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o644)
    guard descriptor >= 0 else { return errno }
    defer { close(descriptor) }
    guard write(descriptor, text, text.utf8.count) >= 0 else { return errno }
    return syncing && fsync(descriptor) != 0 ? errno : 0
  }

  func stop() async {
    _ = LocalHost().signal(process, SIGTERM)
    #expect(await eventually { !LocalHost().isAlive(process) })
  }
}
