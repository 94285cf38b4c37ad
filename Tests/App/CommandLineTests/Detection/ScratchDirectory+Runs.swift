import Hosts
import TestSupport
import Testing

extension ScratchDirectory {
  /// Writes s.yaml, with a short net tick time.
  func writeScenario(_ lines: String...) throws {
    try write(
      "s.yaml", (["name: s", "summary: A test.", "net-tick: 2s"] + lines).joined(separator: "\n"))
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
