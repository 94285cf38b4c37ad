import CanonicalJSON
import Hosts
import TestNeeds
import TestSupport
import Testing

/// Which queue groups `stoat assess` tests, and which share a test.
@Suite(.needs(.processes, gate: .migration)) struct AssessedGroupsTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  /// Queue N has the Nth arguments, and is group N.
  private func plan(_ arguments: [JSONValue], _ options: String = "--groups all") async throws
    -> JSONReader
  {
    let queues = arguments.enumerated().map { index, arguments -> JSONValue in
      ["name": .string("q\(101 + index)"), "durable": true, "arguments": arguments]
    }
    let export: JSONValue = ["rabbit_version": "3.13.7", "queues": .array(queues)]
    try scratch.write("d.json", export.text())
    let line = "assess --dry-run --json --scenario none --rabbitmq 3.13.7 --definitions d.json "
    let result = try await StoatProgram.run(
      (line + options).split(separator: " ").map(String.init), in: scratch.path)
    #expect(result.succeeded, "\(result.errors)")
    return JSONReader(try JSONValue(parsing: result.output), path: "")
  }

  private func tested(in plan: JSONReader) throws -> JSONValue? {
    try plan.member("runs").array().first?.value["groups"]
  }

  @Test func theHighestLimitIsTested() async throws {
    let plan = try await plan([
      ["x-message-ttl": 5_000], ["x-message-ttl": 600_000], ["x-message-ttl": 60_000],
      ["x-max-length": 10],
    ])
    #expect(try tested(in: plan) == [2, 4])
    #expect(
      plan.value["shared_tests"] == [
        ["tested_group": 2, "other_groups": [1, 3], "tested_values": ["message-ttl": 600_000]]
      ])
  }

  @Test func aGroupWithAnyHigherLimitGetsItsOwnTest() async throws {
    let plan = try await plan([
      ["x-message-ttl": 9_000, "x-max-length": 100], ["x-message-ttl": 1_000, "x-max-length": 900],
      ["x-message-ttl": 1_000, "x-max-length": 100],
    ])
    #expect(try tested(in: plan) == [1, 2])
  }

  @Test func replicaCountsDoNotShareATest() async throws {
    let sizes: [JSONValue] = [1, 3]
    let plan = try await plan(
      sizes.map { ["x-queue-type": "quorum", "x-quorum-initial-group-size": $0] })
    #expect(try tested(in: plan) == [1, 2])
  }

  @Test func theLimitPrefersManyQueuesThatCanMove() async throws {
    let plan = try await plan(
      [
        ["x-max-priority": 10], [:], ["x-message-ttl": 5_000], ["x-message-ttl": 9_000],
        ["x-max-length": 10],
      ], "--groups 2")
    #expect(try tested(in: plan) == [2, 4])
  }

  @Test func bothVersionsRunTogetherUnlessJobsIsGiven() async throws {
    func estimate(_ options: String) async throws -> Int64 {
      let plan = try await plan([[:]], "--target-version 4.2.5 " + options)
      return try #require(plan.value["estimate_ns"].flatMap { Int64($0.text()) })
    }
    let alone = try await estimate("--groups 4")
    #expect(try await estimate("--groups all") == alone / 2)
    #expect(try await estimate("--groups all --jobs 1") == alone)
  }
}
