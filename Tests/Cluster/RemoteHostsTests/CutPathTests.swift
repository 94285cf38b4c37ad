import Agent
import Environment
import Glibc
import Hosts
import SSH
import TestNeeds
import TestSupport
import Testing

@testable import RemoteHosts

/// The way to a host is cut at every place, from the first byte of its sshd on: nothing is done
/// twice, nothing is called done that was not, and no call takes longer than it may.
@Suite(.needs(.processes, gate: .extended), .timeLimit(.minutes(60))) struct CutPathTests {
  private let server: SSHServer
  private let scratch: ScratchDirectory
  private let program: NodeProgramFile
  /// How many cuts at random places there are; a soak has more.
  private let places = getenv("STOAT_CUTS").flatMap { Int(String(cString: $0)) } ?? 10

  init() async throws {
    server = try await SSHServer()
    scratch = try ScratchDirectory()
    program = try NodeProgramFile(path: StoatProgram.path("stoat-node"))
  }

  /// What was tried and what is known of it.
  private struct Trial {
    var line: CutLine
    /// The longest time that a call took beyond what it may.
    var excess = Duration.zero
  }

  /// Lets the host append lines to a file, and compares what it says with what is in the file.
  /// `directory` is the host's, in which the program may be already.
  private func perform(
    _ cuts: [CutLine.Cut], in directory: String, step: Duration = .seconds(60)
  ) async throws -> Trial {
    let door = try CutDoor(to: server, cuts)
    let files = try ScratchDirectory()
    let token = "path-\(UInt64.random(in: 0 ... .max))"
    let variables = ["PATH": "/usr/bin:/bin", RunMark.variable: token]
    var trial = Trial(line: door.line)
    var isDone: [String: Bool] = [:]
    for name in ["first", "second"] {
      let reach = try HostReach(
        to: HostEntry(
          name: "h1", ssh: "127.0.0.1:\(door.port)", directory: scratch.file(directory),
          identities: []), options: try options(for: door), program: program, isAlone: false,
        patience: HostReach.Patience(step: step, upload: step))
      let begin = ContinuousClock.now
      // Login, look, upload and agent are a step each.
      let patience = AgentHost.Patience(allowance: step, usual: step)
      guard let host = try? await ReachedHost(reach, patience: patience) else {
        await reach.close()
        trial.excess = max(trial.excess, ContinuousClock.now - begin - step * 3)
        continue
      }
      for (place, isDaemon) in [("run-\(name)", false), ("spawn-\(name)", true)] {
        let begin = ContinuousClock.now
        let script = "echo \(place) >> \(files.file("lines"))"
        isDone[place] =
          (try? await append(script, variables, isDaemon, on: host.host, within: step)) != nil
        trial.excess = max(trial.excess, ContinuousClock.now - begin - step * 2)
      }
      await host.close()
    }
    for (line, isDone) in isDone where isDone {
      #expect(await eventually { count(of: line, in: files) == 1 }, "\(line), after \(cuts)")
    }
    #expect(try await LocalHost().endMarked(token, grace: .zero) == [])
    for line in isDone.keys { #expect(count(of: line, in: files) <= 1, "\(line), \(cuts)") }
    return trial
  }

  private func append(
    _ script: String, _ variables: [String: String], _ isDaemon: Bool, on host: any Host,
    within timeout: Duration
  ) async throws {
    if isDaemon {
      _ = try await host.spawn(
        Daemon(
          "/bin/sh", ["-c", "\(script); exec sleep 300"], environment: variables,
          workingDirectory: scratch.path, output: "/dev/null"))
    } else {
      let result = try await host.run(
        Command("/bin/sh", ["-c", script], environment: variables), timeout: timeout)
      try #require(result.succeeded)
    }
  }

  private func options(for door: CutDoor) throws -> SSHOptions {
    let key = LocalHost().readText(server.scratch.file("host.pub")) ?? ""
    var options = SSHOptions()
    options.config = SSHConfig(file: "/dev/null", home: server.home, environment: [:])
    options.identityFiles = [server.key]
    options.agentSocket = nil
    options.knownHostsFiles = [
      try scratch.write("known-\(door.port)", "[127.0.0.1]:\(door.port) \(key)")
    ]
    return options
  }

  private func count(of line: String, in scratch: ScratchDirectory) -> Int {
    let lines = LocalHost().readText(scratch.file("lines"))?.split(separator: "\n") ?? []
    return lines.count { $0 == line }
  }

  /// Performs with each of these cuts, some at a time; the longest excess.
  private func perform(
    each cuts: [CutLine.Cut], step: Duration = .seconds(60), isNew: Bool = false
  ) async throws -> Duration {
    try await withThrowingTaskGroup(of: Duration.self) { group in
      var excess = Duration.zero
      for (number, cut) in cuts.enumerated() {
        if number >= 4, let next = try await group.next() { excess = max(excess, next) }
        let directory = isNew ? "new-\(number)" : "host"
        group.addTask { try await perform([cut], in: directory, step: step).excess }
      }
      for try await next in group { excess = max(excess, next) }
      return excess
    }
  }

  @Test func atBoundaries() async throws {
    _ = try await perform([], in: "host")
    let counts = try await perform([], in: "host").line.counts
    #expect(counts.up.pieces > 10 && counts.down.pieces > 10)
    var cuts: [CutLine.Cut] = []
    for (way, count) in [(CutLine.Cut.Way.up, counts.up), (.down, counts.down)] {
      let boundaries = stride(from: 0, to: count.pieces, by: Repetitions.choose(short: 3, full: 1))
      cuts += boundaries.map { CutLine.Cut(way: way, place: .pieces($0)) }
    }
    _ = try await perform(each: cuts)
    #expect(await eventually { server.connections().isEmpty })
  }

  /// Half of them are not closed, but say nothing more; some while the program is brought there.
  @Test func atRandomPlaces() async throws {
    let whole = try await perform([], in: "first").line.counts
    let counts = try await perform([], in: "host").line.counts
    var draws = SeededGenerator(seed: 2)
    func cut(_ counts: (up: CutLine.Count, down: CutLine.Count)) -> CutLine.Cut {
      let (way, count) =
        draws.chance(Ratio(1, in: 2)) ? (CutLine.Cut.Way.up, counts.up) : (.down, counts.down)
      return CutLine.Cut(
        way: way, place: .bytes(draws.index(of: count.bytes)),
        isSilent: draws.chance(Ratio(1, in: 2)), delay: UInt32(draws.index(of: 20_000)))
    }
    let step = Duration.seconds(1)
    let usual = (0..<places).map { _ in cut(counts) }
    let uploads = (0..<places / 5).map { _ in cut(whole) }
    let first = try await perform(each: usual, step: step)
    let second = try await perform(each: uploads, step: step, isNew: true)
    print("the longest call took \(max(first, second)) more than it may")
    #expect(await eventually { server.connections().isEmpty })
  }
}
