@testable import Healing
import CanonicalJSON
import Environment
import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

/// What is healed where, and what the lines of the journal say.
@Suite(.needs(.processes)) struct HealerHostTests {
  private func host(_ name: String, survivesKill: Bool = false) -> ScriptedHost {
    ScriptedHost(name: name, clock: LeapingClock()) { _, _ in
      ScriptedProcess(termTime: survivesKill ? nil : .zero, survivesKill: survivesKill)
    }
  }

  private func start(_ what: String, on host: ScriptedHost) async throws -> ProcessIdentity {
    try await host.spawn(
      Daemon(
        "/\(what)", environment: [RunMark.variable: "run"], workingDirectory: "/", output: what))
  }

  private func heal(_ undos: [Undo], on hosts: [any Host]) async -> Healer.Outcome {
    let healer = Healer(
      lines: undos.map { $0.json.text() }, path: "undo.jsonl", hosts: hosts)
    #expect(healer.problems == [])
    return await healer.heal()
  }

  @Test func eachHostIsHealedByItself() async throws {
    let (one, two) = (host("h1"), host("h2"))
    let first = try await start("n1", on: one)
    let second = try await start("n2", on: two)
    _ = try await start("stray", on: two)
    try await one.signal(first, SIGSTOP)
    let outcome = await heal(
      [
        .endMarked(token: "run", host: "h1"), .endMarked(token: "run", host: "h2"),
        .endProcess(first, what: "n1"), .endProcess(second, what: "n2"),
        .continueProcess(first, what: "n1"),
      ], on: [one, two])
    #expect(
      outcome.done == [
        "resumed n1 (process 1000 on h1)", "stopped n1 (process 1000 on h1)",
        "stopped n2 (process 1000 on h2)",
        "stopped 1 more processes that the run had started",
      ])
    #expect(outcome.left == [])
    #expect(one.running + two.running == [])
  }

  /// The number of a process means nothing on another host.
  @Test func whatIsOnAHostThatIsNotAtHandIsLeftAlone() async throws {
    let (one, two) = (host("h1"), host("h2"))
    let first = try await start("n1", on: one)
    let second = try await start("n2", on: two)
    #expect(first.pid == second.pid)
    let outcome = await heal(
      [
        .endMarked(token: "run", host: "h2"), .endProcess(second, what: "n2"),
        .continueProcess(second, what: "n2"), .healRelay(socket: "/r", host: "h2"),
        .endRelay(socket: "/r", host: "h2"),
      ], on: [one])
    #expect(outcome.done == [])
    #expect(outcome.left.isEmpty && outcome.skippedHosts == ["h2"])
    #expect(one.running == [first])
    #expect(two.running == [second])
    #expect(one.signals.isEmpty)
  }

  /// Links are restored before any process ends, and the relay is the last to go.
  @Test func theRelayOfAnotherHostIsToldThere() async throws {
    let one = host("h1")
    let node = try await start("n1", on: one)
    let process = try await start("relay", on: one)
    let relay = ScriptedRelay(at: "/r", on: one, process: process.pid)
    let outcome = await heal(
      [
        .endMarked(token: "run", host: "h1"), .endRelay(socket: "/r", host: "h1"),
        .healRelay(socket: "/r", host: "h1"), .endProcess(process, what: "relay"),
        .endProcess(node, what: "n1"),
      ], on: [one])
    #expect(relay.told == ["heal", "shutdown"])
    #expect(
      outcome.done == [
        "restored all links of the TCP proxy at /r on h1", "stopped n1 (process 1000 on h1)",
        "stopped the TCP proxy at /r on h1", "stopped 1 more processes that the run had started",
      ])
    #expect(outcome.left == [])
  }

  /// Whoever answers at the socket of a run whose relay is gone is not told anything.
  @Test func aStrangersRelayIsLeftAlone() async throws {
    let one = host("h1")
    let relay = ScriptedRelay(at: "/r", on: one, process: 7)
    let outcome = await heal(
      [
        .endMarked(token: "run", host: "h1"), .healRelay(socket: "/r", host: "h1"),
        .endRelay(socket: "/r", host: "h1"),
      ], on: [one])
    #expect(relay.told == [])
    #expect(outcome == Healer.Outcome())
  }

  /// Without a journal each host is searched for what works in the directory.
  @Test func eachHostIsSearchedWithoutAJournal() async throws {
    let (one, two) = (host("h1"), host("h2"))
    _ = try await start("run/n1", on: one)
    let elsewhere = try await start("other/n1", on: two)
    let healer = await Healer(without: "undo.jsonl", directory: "/run", on: [one, two])
    let outcome = await healer.heal()
    #expect(outcome.done == ["stopped 1 more processes that the run had started"])
    #expect(outcome.left == [] && one.running == [] && two.running == [elsewhere])
    two.refuse(SystemFailure(.timedOut, "h2 is out of reach"))
    #expect(
      await Healer(without: "undo.jsonl", directory: "/run", on: [one, two]).notes == [
        "undo.jsonl has no run ID, and the search for processes failed on h2: h2 is out of reach"
      ])
  }

  @Test func aHostThatDoesNotAnswerIsNamedAndTheNextIsHealed() async throws {
    let (one, two) = (host("h1"), host("h2"))
    _ = try await start("n1", on: one)
    let second = try await start("n2", on: two)
    one.refuse(SystemFailure(.timedOut, "h1 is out of reach"))
    let outcome = await heal(
      [
        .endMarked(token: "run", host: "h1"), .endMarked(token: "run", host: "h2"),
        .endProcess(second, what: "n2"),
      ], on: [one, two])
    #expect(outcome.done == ["stopped n2 (process 1000 on h2)"])
    #expect(outcome.left == ["further cleanup on the host h1 was skipped: h1 is out of reach"])
  }

  @Test func whatDoesNotEndIsNamed() async throws {
    let one = host("h1", survivesKill: true)
    let process = try await start("n1", on: one)
    let outcome = await heal(
      [.endMarked(token: "run", host: "h1"), .endProcess(process, what: "n1")], on: [one])
    #expect(
      outcome.left == [
        "n1 (process 1000 on h1) is still running after SIGKILL", "process 1000 on h1: /n1",
      ])
  }

  @Test func anUndoSurvivesItsLine() throws {
    let undos: [Undo] = [
      .endMarked(token: "t"), .healRelay(socket: "/a \"b\""), .endRelay(socket: "c"),
      .endProcess(ProcessIdentity(pid: 12, startTicks: 34, bootID: "56"), what: "n1"),
      .endMarked(token: "t", host: "h1"), .healRelay(socket: "a", host: "h1"),
      .endRelay(socket: "c", host: "h2"),
      .continueProcess(
        ProcessIdentity(pid: 12, startTicks: 34, bootID: "56", host: "h3"), what: "n1"),
    ]
    for undo in undos {
      let line = undo.json.text()
      #expect(line.contains("\"version\":1"))
      #expect(line.contains("\"host\":\"\(undo.host)\""))
      #expect(try Undo(parsing: line, path: "undo.jsonl:1") == undo)
    }
    let error = #expect(throws: JSONError.self) {
      try Undo(parsing: "{\"undo\": \"melt\"}", path: "undo.jsonl:7")
    }
    #expect(error?.description.contains("undo.jsonl:7.undo") == true)
  }

  /// A journal of an earlier program has neither versions nor hosts.
  @Test func aLineWithoutVersionAndHostIsOfThisMachine() throws {
    let line = #"{"undo":"end-process","what":"n1","pid":12,"start_ticks":34,"boot_id":"56"}"#
    #expect(
      try Undo(parsing: line, path: "undo.jsonl:1")
        == .endProcess(
          ProcessIdentity(pid: 12, startTicks: 34, bootID: "56", host: "local"), what: "n1"))
    #expect(
      try Undo(parsing: #"{"undo":"end-marked","token":"t"}"#, path: "undo.jsonl:1")
        == .endMarked(token: "t", host: "local"))
  }

  @Test(arguments: ["3", "0", "\"1\""])
  func aLineOfAnotherVersionIsRefusedAndSaysSo(version: String) async throws {
    let one = host(HostName.controller)
    let process = try await start("n1", on: one)
    let healer = Healer(
      lines: [#"{"version":\#(version),"undo":"end-marked","token":"run"}"#], path: "undo.jsonl",
      hosts: [one])
    #expect(healer.problems.count == 1)
    #expect(healer.problems.first?.hasPrefix("undo.jsonl:1.version: found") == true)
    if version == "3" {
      #expect(
        healer.problems.first?.contains("at most 2, the newest version") == true)
    }
    #expect(await healer.heal() == Healer.Outcome())
    #expect(one.running == [process])
  }
}
