import CanonicalJSON
import Hosts
import Liar
import SystemControl
import TestClusters
import TestSupport
import Testing

extension LiveLiarTests.AttachedLiarTests {
  @Test func aLossInOneOfThreeNightsIsNewAndThenNotSeenAgain() async throws {
    let broker = try SharedCluster.current
    let (login, scratch) = (broker.login, try ScratchDirectory())
    let node = broker.endpoint
    let nights = try await LyingProxy.run(LyingBroker(nil), before: node.host, port: node.port) {
      (proxy: LyingProxy) -> [NightTrial] in
      try scratch.write("nightly.yaml", NightTrial.file(login: login, port: proxy.port))
      var nights: [NightTrial] = []
      for lie in [nil, .dropsConfirmed, nil] as [Lie?] {
        proxy.tell(lie)
        nights.append(try await NightTrial(in: scratch))
      }
      return nights
    }
    let words = nights.map(\.words).joined(separator: "\n")
    #expect(nights.map(\.exitCode) == [0, 1, 0], "\(words)")
    #expect(nights.map(\.lossStatus) == [nil, "new", "not-seen-again"], "\(words)")
    #expect(Set(nights.flatMap(\.cells)).count == 1)

    let (failing, last) = (nights[1].runs, nights[2].runs)
    try #require(last.map(\.purpose) == ["canary", "retest", "fresh"])
    #expect(last[1].seed == failing.last?.seed)
    #expect(last[1].start <= last[2].start)

    let password = String(try #require(login.split(separator: ":").last))
    let search = try await LocalHost().run(
      Command("/bin/grep", ["-rlF", "-e", password, scratch.file("nightly")]),
      timeout: .seconds(60))
    #expect(search.ending == .exited(1), "\(search.output)\(search.errors)")
    #expect(!words.contains(password))
  }
}

/// One `stoat nightly`, and what its summary.json says.
private struct NightTrial: Sendable {
  struct Run: Sendable {
    var purpose: String
    var seed: String
    /// The time in the name of its directory.
    var start: String
  }

  /// Nil if the program did not exit by itself.
  var exitCode: Int32?
  var words: String
  /// The status of the finding about at-least-once; nil if there is none.
  var lossStatus: String?
  var cells: [String] = []
  var runs: [Run] = []

  static func file(login: String, port: Int) -> String {
    """
    jobs: 2
    options:
      attach: "amqp://\(login)@127.0.0.1:\(port)"
      kinds: quorum
      load: \(LieSettings.load)s
      no-control: true
      set: {prefetch: 5, hold-ns: 20000000}

    """
  }

  init(in scratch: ScratchDirectory) async throws {
    let result = try await StoatProgram.run(
      ["nightly", "nightly.yaml"], in: scratch.path, timeout: .seconds(300))
    words = result.output + result.errors
    if case .exited(let code) = result.ending { exitCode = code }
    guard let text = LocalHost().readText(scratch.file("nightly/latest/summary.json")) else {
      return
    }
    let summary = JSONReader(try JSONValue(parsing: text), path: "summary")
    for finding in try summary.array("findings")
    where try finding.string("guarantee") == "at-least-once" {
      lossStatus = try finding.string("status")
    }
    for cell in try summary.array("cells") { cells.append(try cell.string("id")) }
    for run in try summary.array("runs") {
      let directory = try run.optional("directory")?.string() ?? ""
      let start = String((directory.split(separator: "/").last ?? "").prefix(17))
      try runs.append(Run(purpose: run.string("purpose"), seed: run.string("seed"), start: start))
    }
  }
}
