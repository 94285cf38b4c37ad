import Hosts
import TestSupport
import Testing

extension ScratchDirectory {
  /// Writes s.yaml, with a short net tick time.
  func writeScenario(_ lines: String...) throws {
    try write(
      "s.yaml", (["name: s", "summary: A test.", "net-tick: 2s"] + lines).joined(separator: "\n"))
  }

  /// Extracts an archive from Tests/Fixtures here.
  func unpack(_ archive: String) async throws {
    let command = Command(
      "/bin/tar", ["--no-same-owner", "-xzf", ProjectFiles.root + "/Tests/Fixtures/" + archive],
      environment: ["PATH": "/usr/bin:/bin"], workingDirectory: path)
    try #require(await LocalHost().run(command, timeout: .seconds(60)).succeeded)
  }

  /// Runs stoat here, and returns its output in one line.
  @discardableResult
  func expectRun(
    _ line: String, exits code: Int32, at place: SourceLocation = #_sourceLocation
  ) async throws -> String {
    let words = line.split(separator: " ").map(String.init)
    let result = try await StoatProgram.run(words, in: path, timeout: .seconds(180))
    let text = result.output + result.errors
    #expect(result.ending == .exited(code), "\(text)", sourceLocation: place)
    return text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
  }
}
