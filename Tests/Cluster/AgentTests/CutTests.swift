import Environment
import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

@testable import Agent

/// The connection is lost at every place: nothing is done twice, and nothing is called done that
/// was not.
@Suite(.needs(.processes, gate: .extended), .timeLimit(.minutes(10))) struct CutTests {
  private let agent = StoatProgram.path("stoat-node")
  /// The number of trials with random cuts; `make soak` asks for more.
  private let trials = getenv("STOAT_CUTS").flatMap { Int(String(cString: $0)) } ?? 10

  /// Lets a host append lines to a file, by commands and by daemons, and compares what it says with
  /// what is in the file.
  private func perform(_ cuts: [CutLine.Cut]) async throws -> CutWire {
    let scratch = try ScratchDirectory()
    let wire = CutWire(
      cuts, LocalAgent.opener(program: agent, directory: scratch.file("agent")))
    let host = AgentHost(name: "h1", patience: .ofTests, open: wire.open)
    let token = "cut-\(UInt64.random(in: 0 ... .max))"
    let variables = ["PATH": "/usr/bin:/bin", RunMark.variable: token]
    var isDone: [String: Bool] = [:]
    for number in 0..<3 {
      let (first, second) = ("run-\(number)", "spawn-\(number)")
      isDone[first] = try await isKnownDone {
        let command = Command(
          "/bin/sh", ["-c", "sleep 0.0\(number); echo \(first) >> \(scratch.file("lines"))"],
          environment: variables)
        let result = try await host.run(command, timeout: .seconds(30))
        #expect(result.succeeded)
      }
      isDone[second] = try await isKnownDone {
        let daemon = Daemon(
          "/bin/sh", ["-c", "echo \(second) >> \(scratch.file("lines")); exec sleep 300"],
          environment: variables, workingDirectory: scratch.path, output: "/dev/null")
        let process = try await host.spawn(daemon)
        let state = try await host.state(of: process)
        #expect(state == .running)
      }
      // What may be repeated gets through.
      try await host.write("text \(number)", to: scratch.file("text"), mode: 0o600)
      #expect(try await host.text(of: scratch.file("text")) == "text \(number)")
    }
    for (line, isDone) in isDone where isDone {
      let isThere = await eventually { count(of: line, in: scratch) == 1 }
      #expect(isThere, "\(line) is called done, after \(cuts)")
    }
    await host.close()
    #expect(try await LocalHost().endMarked(token, grace: .zero) == [])
    for line in isDone.keys { #expect(count(of: line, in: scratch) <= 1, "\(line), \(cuts)") }
    #expect(LocalHost().directoryEntries(scratch.file("agent")) == [])
    return wire
  }

  private func count(of line: String, in scratch: ScratchDirectory) -> Int {
    let lines = LocalHost().readText(scratch.file("lines"))?.split(separator: "\n") ?? []
    return lines.count { $0 == line }
  }

  /// False if nobody knows whether it was done; any other failure is one of the test.
  private func isKnownDone(_ body: () async throws -> Void) async throws -> Bool {
    do {
      try await body()
      return true
    } catch let failure as SystemFailure {
      #expect(failure.description.contains(" on h1 is indeterminate: "))
      return false
    }
  }

  /// At once, or when the agent is at work.
  @Test(arguments: [0, 8000] as [UInt32]) func atEveryBoundary(delay: UInt32) async throws {
    let counts = try await perform([]).line.counts
    #expect(counts.up.pieces > 10 && counts.down.pieces > 10)
    for (way, count) in [(CutLine.Cut.Way.up, counts.up), (.down, counts.down)] {
      // The last ones belong to the farewell, after which nobody connects again.
      for pieces in 1..<count.pieces - 2 {
        let cut = CutLine.Cut(way: way, place: .pieces(pieces), delay: delay)
        #expect(try await perform([cut]).line.connections == 2)
      }
    }
  }

  @Test func atRandomPlaces() async throws {
    let counts = try await perform([]).line.counts
    var draws = SeededGenerator(seed: 1)
    for _ in 0..<trials {
      let cuts = (0...draws.index(of: 3)).map { _ -> CutLine.Cut in
        let (way, count) =
          draws.chance(Ratio(1, in: 2)) ? (CutLine.Cut.Way.up, counts.up) : (.down, counts.down)
        let place = CutLine.Cut.Place.bytes(1 + draws.index(of: count.bytes))
        return CutLine.Cut(way: way, place: place, delay: UInt32(draws.index(of: 20_000)))
      }
      #expect(try await perform(cuts).line.connections <= cuts.count + 1)
    }
  }

  /// Bytes that vanish on the way are no answer; the call ends by its deadline.
  @Test(arguments: [CutLine.Cut.Way.up, .down])
  func silence(way: CutLine.Cut.Way) async throws {
    let scratch = try ScratchDirectory()
    let wire = CutWire(
      [.init(way: way, place: .bytes(200), isSilent: true)],
      LocalAgent.opener(program: agent, directory: scratch.file("agent")))
    let host = AgentHost(
      name: "h1", patience: AgentHost.Patience(allowance: .milliseconds(700)), open: wire.open)
    let failure = await #expect(throws: SystemFailure.self) {
      for _ in 0..<100 {
        _ = try await host.run(Command("/bin/true"), timeout: .milliseconds(100))
      }
    }
    #expect(failure?.kind == .timedOut)
    #expect(failure?.description.contains("h1 ") == true)
    await host.close()
  }
}
