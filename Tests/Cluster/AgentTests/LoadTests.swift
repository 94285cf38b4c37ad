import Environment
import Hosts
import TestNeeds
import TestSupport
import Testing

@testable import Agent

/// Many requests over one connection.
@Suite(.needs(.processes), .timeLimit(.minutes(5))) struct LoadTests {
  private let scratch: ScratchDirectory
  private let host: AgentHost

  init() throws {
    scratch = try ScratchDirectory()
    host = AgentHost(
      name: "h1", patience: .ofTests,
      open: LocalAgent.opener(
        program: StoatProgram.path("stoat-node"), directory: scratch.file("agent")))
  }

  /// Small answers do not wait for a large one: many come while it is on its way.
  @Test func largeAnswerBesideSmallOnes() async throws {
    let size = 64 << 20
    let large = Command("/usr/bin/head", ["-c", "\(size)", "/dev/zero"], outputLimit: size)
    let isOver = Flag()
    async let length = {
      let result = try await host.run(large, timeout: .seconds(200))
      isOver.set()
      return result.output.utf8.count
    }()
    var small = 0
    while !isOver.isSet {
      #expect(try await host.files(at: ["/"]).count == 1)
      small += 1
    }
    #expect(try await length == size)
    #expect(small > 100)
    await host.close()
  }

  @Test func manyAtOnce() async throws {
    let outputs = try await withThrowingTaskGroup(of: String.self) { group in
      for number in 0..<300 {
        group.addTask { [host] in
          let command = Command("/bin/echo", ["\(number)"])
          return try await host.run(command, timeout: .seconds(200)).output
        }
      }
      return try await group.reduce(into: Set()) { $0.insert($1) }
    }
    #expect(outputs == Set((0..<300).map { "\($0)\n" }))
    await host.close()
  }
}
