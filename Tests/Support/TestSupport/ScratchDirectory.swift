import Hosts
import Glibc

/// A directory of one test, removed with all its files when the test is over.
///
/// If STOAT_TEST_DIRECTORY is set, it lies there and stays. scripts/test/all removes that directory
/// only after a suite has passed, so that the runs of a failure are kept.
package final class ScratchDirectory: Sendable {
  private static let keptIn = getenv("STOAT_TEST_DIRECTORY").map { String(cString: $0) }

  /// Its path.
  package let path: String

  /// A new, empty directory.
  package init() throws {
    let name = "\(getpid())-\(UInt64.random(in: 0..<1_000_000_000_000))"
    path = Self.keptIn.map { "\($0)/\(name)" } ?? "/tmp/stoat-test-\(name)"
    try LocalHost().makeDirectory(path)
  }

  deinit {
    if Self.keptIn == nil { LocalHost().remove(path) }
  }

  /// The path of `name` in the directory.
  package func file(_ name: String) -> String { "\(path)/\(name)" }

  /// Writes a shell script and returns its path.
  package func script(_ name: String, _ body: String) throws -> String {
    try LocalHost().write("#!/bin/sh\n\(body)\n", to: file(name), mode: 0o755)
    return file(name)
  }

  /// Writes a file and returns its path.
  @discardableResult
  package func write(_ name: String, _ text: String) throws -> String {
    try LocalHost().write(text, to: file(name), mode: 0o644)
    return file(name)
  }

  /// Extracts an archive from Tests/Fixtures here.
  package func unpack(_ archive: String) async throws {
    let fixture = "Tests/Fixtures/" + archive
    let command = Command(
      "/bin/tar", ["--no-same-owner", "-xzf", "\(ProjectFiles.root)/\(fixture)"],
      environment: ["PATH": "/usr/bin:/bin"], workingDirectory: path)
    guard try await LocalHost().run(command, timeout: .seconds(60)).succeeded else {
      throw ProjectFiles.Missing(path: fixture)
    }
  }
}
