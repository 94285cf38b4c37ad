import Hosts
import Program
import Store
import TestNeeds
import TestSupport
import Testing

/// `--trace` without a cluster. The stored run has diverged replicas and lost messages.
@Suite(.needs(.processes)) struct StoredTraceTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  /// The output in one line.
  private func stoat(_ line: String, exits code: Int32) async throws -> String {
    let words = line.split(separator: " ").map(String.init)
    let result = try await StoatProgram.run(words, in: scratch.path, timeout: .seconds(120))
    let text = result.output + result.errors
    #expect(result.ending == .exited(code), "\(line): \(text)")
    return text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
  }

  @Test func theFirstFormatIsCheckedAgain() async throws {
    let fixture = ProjectFiles.root + "/Tests/Fixtures/traces-1.tar.gz"
    let unpack = Command("/bin/tar", ["xf", fixture, "-C", scratch.path])
    try #require(try await LocalHost().run(unpack, timeout: .seconds(60)).succeeded)
    let check = "check traced --checker replica-traces"
    #expect(try await stoat(check, exits: 1).contains("first-different-state 342"))
    #expect(
      try await stoat("check traced --checker ledger", exits: 1).contains("at Raft index 719"))

    // The spec says that the run was traced.
    LocalHost().remove(scratch.file("traced/traces"))
    #expect(try await stoat(check, exits: 2).contains("the trace of n1 is missing"))
  }

  @Test(arguments: ["\t", "7", "1,"])
  func aTraceWithAnOverlongLineIsRefused(filler: String) async throws {
    try await scratch.unpack("traces-1.tar.gz")
    let line = String(repeating: filler, count: (4 << 20) + 1)
    _ = try scratch.write("traced/traces/n2.tsv", "stoat-trace\t1\n" + line)
    let text = try await stoat("check traced", exits: 65)
    #expect(text.contains("n2.tsv:2") && text.contains("4 MiB"))
  }

  @Test func theFirstFormatsOfFailpointsStorageAndAlarmsAreRead() async throws {
    let fixture = ProjectFiles.root + "/Tests/Fixtures/inside-1.tar.gz"
    let unpack = Command("/bin/tar", ["xf", fixture, "-C", scratch.path])
    try #require(try await LocalHost().run(unpack, timeout: .seconds(60)).succeeded)
    let text = try await stoat("check inside", exits: 1)
    #expect(text.contains("hold-at-call") && text.contains("is empty, but keeps"))
    for name in ["alarms.json", "storage.json"] {
      _ = try scratch.write("inside/" + name, "{\"format\"")
      #expect(try await stoat("check inside", exits: 65).contains(name))
    }
  }

  @Test(arguments: ["--system embedded", "--system simulated", "--attach amqp://127.0.0.1:1"])
  func otherSystemsRefuseIt(system: String) async throws {
    #expect(try await stoat("compare --trace --dry-run " + system, exits: 64).contains("--trace"))
  }
}
