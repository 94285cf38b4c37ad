import Environment
import Hosts
import TestNeeds
import TestSupport
import Testing

@testable import Agent

/// What an agent knows of what an earlier one has begun.
@Suite(.needs(.processes)) struct JournalTests {
  private let scratch: ScratchDirectory
  private var path: String { scratch.file("journal") }

  init() throws { scratch = try ScratchDirectory() }

  @Test func whatIsRemembered() throws {
    var journal = RequestJournal(at: path, bootID: "boot")
    for id in 1...4 as ClosedRange<UInt64> {
      #expect(try journal.begin(id, oldest: 1) == nil)
      if id < 3 { journal.finish(id, [UInt8(id)]) }
    }
    journal.finish(4, Array(repeating: 0, count: Frame.mostPayload + 1))
    var next = RequestJournal(at: path, bootID: "boot")
    #expect(next.memory == journal.memory)
    #expect(try next.begin(2, oldest: 2) == .done([2]))
    #expect(try next.begin(3, oldest: 2) == .begun)
    #expect(try next.begin(4, oldest: 2) == .begun)
    #expect(try next.begin(5, oldest: 3) == nil)
    // Nobody will ask for what is older than the oldest.
    #expect(try next.begin(2, oldest: 3) == nil)
    let afterBoot = RequestJournal(at: path, bootID: "another")
    #expect(afterBoot.memory != journal.memory)
  }

  /// A journal that is not whole says that all is forgotten; it never forgets in silence.
  @Test func damagedFiles() throws {
    var journal = RequestJournal(at: path, bootID: "boot")
    var ends = [try size()]
    _ = try journal.begin(1, oldest: 1)
    ends.append(try size())
    journal.finish(1, [7, 7, 7])
    let bytes = try #require(LocalHost().read(path, from: 0, limit: try size()))
    let damaged = bytes.indices.map { place in
      var damaged = bytes
      damaged[place] ^= 0x10
      return damaged
    }
    let cut = (0..<bytes.count).filter { !ends.contains($0) }.map { Array(bytes[..<$0]) }
    for bytes in damaged + cut {
      try LocalHost().writeNow(FilePiece(path: path, bytes: bytes, mode: 0o600))
      #expect(RequestJournal(at: path, bootID: "boot").memory != journal.memory)
    }
  }

  private func size() throws -> Int { try #require(LocalHost().files(at: [path])[0]).size }

  /// It does not grow with what is done.
  @Test func itStaysSmall() throws {
    var journal = RequestJournal(at: path, bootID: "boot")
    let answer = Array(repeating: 1 as UInt8, count: 20_000)
    for id in 1...1000 as ClosedRange<UInt64> {
      #expect(try journal.begin(id, oldest: max(1, id - 1)) == nil)
      journal.finish(id, answer)
    }
    #expect(try size() < 5 << 20)
    var next = RequestJournal(at: path, bootID: "boot")
    #expect(try next.begin(1000, oldest: 1) == .done(answer))
  }

  /// An agent that died between the start of a daemon and its note of it left the daemon.
  @Test func aDaemonIsFoundByItsRequest() async throws {
    let client = UInt64.random(in: 0 ... .max)
    let name = String(client, radix: 36)
    var journal = RequestJournal(
      at: scratch.file("agent-\(name).journal"), bootID: try LocalHost().facts().bootID)
    for id in [7, 8] as [UInt64] { _ = try journal.begin(id, oldest: 1) }
    var daemon = Daemon(
      "/bin/sleep", ["300"], environment: [AgentProgram.requestVariable: "\(name)-7"],
      workingDirectory: scratch.path, output: "/dev/null")
    let process = try LocalHost().spawn(daemon)
    daemon.environment = [:]
    let session = AgentSession(directory: scratch.path)
    #expect(try await ask(session, 1, .hello(client: client)) == .memory(journal.memory))
    #expect(try await ask(session, 7, .spawn(daemon)) == .processes([process]))
    #expect(try await ask(session, 8, .spawn(daemon)) == .unknown)
    #expect(try await LocalHost().end(process, grace: .zero))
  }

  private func ask(
    _ session: AgentSession, _ id: UInt64, _ request: AgentRequest
  ) async throws -> AgentAnswer {
    let call = AgentCall(oldest: 1, request: request)
    return try AgentAnswer(
      wireBytes: await session.answer(to: Message(id: id, bytes: call.wireBytes)))
  }
}
