import Environment
import Harness
import Judging
import Operations
import Testing

@testable import Execution

/// An outage of a host spoils a run, and makes unknown only what it can explain.
@Suite struct HostOutageTests {
  private static let crash = """
    tail: 5s
    steps:
      - {at: 10s, fault: kill, target: n1}
      - {at: 12s, fault: start, target: n1}
    """

  @Test(arguments: HostOutage.State.allCases)
  func aSpoiledRunNeverPassesAndAProvenLossFails(state: HostOutage.State) throws {
    var run = try EditedRun(.quorum, Self.crash)
    run.addOutage(state, 2...8)
    #expect(try run.result().verdict == .unknown && run.result().run.doubts.count == 1)
    #expect(try run.result().hostFailure?.contains("host mq2") == true)
    run.lose(at: 4)
    #expect(try run.result().verdict == .invalid)
  }

  @Test(arguments: [
    (HostOutage.State.isolated, 2...8, Verdict.unknown), (.isolated, 13...15, .invalid),
    (.unreachable, 2...4, .invalid),
    // The planned failover at 10 s is no sign of a partition.
    (.unreachable, 2...11, .invalid),
  ])
  func aMirroredLossNeedsAnOutageBetweenNodes(
    state: HostOutage.State, seconds: ClosedRange<Int>, verdict: Verdict
  ) throws {
    var run = try EditedRun(.mirrored, Self.crash)
    run.lose(at: 4)
    run.addOutage(state, seconds)
    #expect(try run.result().verdict == verdict)
  }

  /// Without its fault events, a cut between the clients and a node looks like a stalled broker.
  @Test(arguments: [(60...130, Verdict.unknown), (2...4, .invalid)])
  func aStallIsUnknownOnlyDuringAnOutage(seconds: ClosedRange<Int>, verdict: Verdict) throws {
    let steps = "[{at: 60s, fault: cut-clients, target: n2}, {at: 130s, fault: heal}]"
    var run = try EditedRun(.quorum, "tail: 5s\nsteps: " + steps)
    run.history.events.removeAll { if case .fault = $0.event { true } else { false } }
    #expect(try run.result().verdict == .invalid)
    run.addOutage(.unreachable, seconds)
    #expect(try run.result().verdict == verdict)
  }

  /// `ab` is the path from a to b, `-b` that from the controller, and `b` the SSH connection.
  @Test(arguments: [
    (["-b"], ["b unreachable"]), (["b"], ["b unreachable"]),
    (["ab", "cb", "ba", "bc"], ["b isolated"]),
    (["-b", "b", "ab", "cb"], ["b unreachable", "b isolated"]),
    (["ab", "ba"], ["a isolated", "b isolated"]), ([], []),
  ])
  func probesNameTheHost(broken: [String], outages: [String]) {
    func results(_ names: [String], _ isGood: Bool) -> [HostHealth.Sign: Bool] {
      names.reduce(into: [:]) { results, name in
        let ends = name.map(String.init)
        let path = HostHealth.Path(from: ends[0] == "-" ? nil : ends[0], to: ends[ends.count - 1])
        results[ends.count == 1 ? .contact(name) : .path(path)] = isGood
      }
    }
    var health = HostHealth(hosts: ["a", "b", "c"])
    let times = (1...3).map { Instant.zero + .seconds($0) }
    health.note(
      results(["-b", "b", "ab", "cb", "ba", "bc"], true), begunAt: times[0], at: times[0])
    // The path to c has never worked, so it says nothing.
    health.note(results(broken + ["-c"], false), begunAt: times[1], at: times[1])
    health.note(results(broken, true), begunAt: times[2], at: times[2])
    #expect(health.outages.map { "\($0.host) \($0.state)" } == outages)
    #expect(health.outages.allSatisfy { $0.from == times[0] && $0.to == times[2] })
  }
}
