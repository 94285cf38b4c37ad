import Hosts
import TestSupport
import Testing

/// Runs a Python program of the checkout that starts RabbitMQ by itself, and expects it to succeed
/// and print `text`. Its first argument is the path of `stoat`.
func expectProgram(
  _ path: String, _ arguments: [String] = [], variables: [String: String] = [:],
  prints text: String,
  sourceLocation: SourceLocation = #_sourceLocation
) async throws {
  let scratch = try ScratchDirectory()
  defer { withExtendedLifetime(scratch) {} }
  let program = ["python3", "-B", "\(ProjectFiles.root)/\(path)", StoatProgram.path("stoat")]
  let environment = [
    "PATH": "/usr/bin:/bin", "XDG_CACHE_HOME": TestedRabbitMQ.cache, "TMPDIR": scratch.path,
  ].merging(variables) { $1 }
  // SIGTERM comes first, so that the program stops its nodes.
  let command = Command(
    "/usr/bin/timeout", ["1800"] + program + arguments, environment: environment)
  let result = try await LocalHost().run(command, timeout: .seconds(1860))
  #expect(
    result.succeeded && result.output.contains(text), "\(result.errors)\(result.output)",
    sourceLocation: sourceLocation)
  print(
    result.output.split(separator: "\n").filter { $0.hasPrefix("ok: ") }.joined(separator: "\n"))
}
