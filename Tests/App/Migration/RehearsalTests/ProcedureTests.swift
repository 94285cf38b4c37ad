import CanonicalJSON
import Configurations
import Environment
import Features
import Harness
import Program
import RecordingProxy
import Report
import Requests
import TestNeeds
import TestSupport
import Testing

@testable import Procedures
@testable import Rehearsal

/// What a procedure and its test export look like for an export, without a cluster.
@Suite struct ProcedureTests: RehearsalPlanning {
  let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  private func export(
    _ queues: [(String, JSONValue)], version: String = "3.13.7", more: [JSONMember] = []
  )
    -> String
  {
    let entries = queues.map { name, arguments -> JSONValue in
      ["vhost": "/", "name": .string(name), "durable": true, "arguments": arguments]
    }
    return JSONValue.object(
      [JSONMember("rabbit_version", .string(version)), JSONMember("queues", .array(entries))] + more
    ).text()
  }

  private func words(_ name: String, in plan: RehearsalPlan) -> [String]? {
    plan.procedure.lists.first { $0.name == name }?.words
  }

  @Test(arguments: ["in-place", "blue-green"])
  func theTestedScriptIsTheSame(route: String) async throws {
    let plan = try await plan(route: route)
    let steps = plan.procedure.steps
    #expect(Set(steps.map(\.id)).count == steps.count)
    #expect(plan.tested.steps.map(\.commands) == steps.map(\.commands))
    #expect(plan.tested.lists.map(\.line) == plan.procedure.lists.map(\.line))
    #expect(steps.first { $0.wayBack == nil }?.id == (route == "in-place" ? "flags-3-13" : nil))
    #expect(plan.injections.map(\.kind) == [.kill, .cut, .back, .back])
  }

  @Test(arguments: ["in-place", "blue-green"])
  func noSecretOrAddressOfTheExportIsLeft(route: String) async throws {
    let plan = try await plan(route: route)
    let files = plan.procedure.files.map(\.bytes) + plan.export.imports(addresses: ["amqp://here"])
    let texts =
      files.map { String(decoding: $0, as: UTF8.self) }
      + [plan.procedure.script, plan.export.text, Runbook(plan, result: nil).document.markdown]
    for secret in ["SHOVELSECRET", "127.0.0.1:1", "c2VjcmV0aGFzaC", "shop-app"] {
      #expect(!texts.contains { $0.contains(secret) }, "\(secret)")
    }
  }

  @Test(arguments: ["in-place", "blue-green"])
  func theClusterIsCheckedBeforeEachPauseAndEachFinalStep(route: String) async throws {
    let guarded = try await plan(route: route).procedure.steps.filter { step in
      ["pause", "stop", "protect", "unmirror", "flags", "upgrade"].contains(
        where: step.id.hasPrefix)
    }
    #expect(!guarded.isEmpty && guarded.allSatisfy { $0.before.contains("require_unchanged") })
  }

  @Test func theScriptContainsEveryErlangModule() async throws {
    let script = try await plan().procedure.script
    let called = Set(
      script.matches(of: /(stoat_[a-z_]+):|ask (?:old|new) ([a-z_]+)/).map {
        $0.1.map(String.init) ?? "stoat_\($0.2 ?? "")"
      })
    #expect(called.count > 15 && called.allSatisfy { script.contains("\n-module(\($0)).") })
  }

  @Test func anUpgradeWithinASeriesHasStepsOfItsOwn() async throws {
    let ids = try await plan(export([("a", [:])], version: "3.11.5")).procedure.steps.map(\.id)
    #expect(Set(ids).count == ids.count && ids.count { $0.hasPrefix("flags-3-11") } == 2)
  }

  @Test func theRisksNameTheQueues() async throws {
    let deadline: JSONValue = [
      "x-message-ttl": 5000, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "late",
    ]
    let ring: JSONValue = ["vhost": "/", "name": "ring", "type": "x-consistent-hash"]
    let binding: JSONValue = [
      "vhost": "/", "source": "ring", "destination": "shard", "destination_type": "queue",
      "routing_key": "1",
    ]
    let export = export(
      [("alerts", deadline), ("late", [:]), ("shard", [:])],
      more: [JSONMember("exchanges", [ring]), JSONMember("bindings", [binding])])
    let risks = try await plan(export, route: "blue-green").procedure.risks
    for (topic, queue) in [("expire if", "alerts"), ("x-death", "late"), ("hash", "shard")] {
      #expect(risks.contains { $0.contains(topic) && $0.hasSuffix(": \(queue).") }, "\(topic)")
    }
  }

  @Test func theRisksNameQueuesWhoseAtLeastOnceStrategyHasNoEffect() async throws {
    let letters: [JSONMember] = [
      JSONMember("x-dead-letter-exchange", ""), JSONMember("x-dead-letter-routing-key", "late"),
      JSONMember("x-dead-letter-strategy", "at-least-once"),
    ]
    let quorum = JSONMember("x-queue-type", "quorum")
    let rejects = JSONMember("x-overflow", "reject-publish")
    let export = export([
      ("classic", .object(letters + [rejects, JSONMember("x-max-priority", 5)])),
      ("drop-head", .object(letters + [quorum])), ("late", [:]),
      ("safe", .object(letters + [quorum, rejects])),
    ])
    let risks = try await plan(export).procedure.risks
    let risk = try #require(risks.first { $0.contains("keep at-most-once dead-lettering") })
    #expect(risk.hasSuffix(": classic, drop-head."))
  }

  @Test(arguments: ["in-place", "blue-green"])
  func theDeadLetterStrategyStays(route: String) async throws {
    let source: JSONValue = ["x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"]
    let lost: JSONValue = ["x-dead-letter-exchange": "amq.direct"]
    let plan = try await plan(export([("a", source), ("b", lost), ("dead", [:])]), route: route)
    let files = String(decoding: plan.procedure.files.flatMap(\.bytes), as: UTF8.self)
    #expect(!files.contains("dead-letter-strategy") && !files.contains("reject-publish"))
    #expect(plan.droppingDeadLetters.map(\.name) == ["b"])
  }

  @Test(arguments: [("4.2.5", ["flags-3-13"]), ("4.3.6", ["flags-3-13", "flags-4-2"])])
  func onlyALaterUpgradeEnablesFeatureFlags(target: String, expected: [String]) async throws {
    let steps = try await plan(export([("a", [:])])) { $0.targetVersion = target }.procedure.steps
    let enabling = steps.filter { $0.commands.contains { $0.contains("enable_feature_flag") } }
    #expect(enabling.map(\.id) == expected && steps.last?.id.hasPrefix("flags-4-") == true)
  }

  @Test func blueGreenCreatesAndCarriesTheQueuesThatOutliveTheirClients() async throws {
    let export = """
      {"rabbit_version": "3.13.7", "queues": [
        {"vhost": "/", "name": "a"}, {"vhost": "/", "name": "mqtt-subscription-aqos1"},
        {"vhost": "/", "name": "pod-1", "auto_delete": true}, {"vhost": "/", "name": "amq.gen-1"},
        {"vhost": "/", "name": "tasks", "durable": false}]}
      """
    let plan = try await plan(export, route: "blue-green")
    let carried = ["a", "mqtt-subscription-aqos1", "tasks"]
    #expect(words("queues_1", in: plan) == ["/"] + carried)
    #expect(plan.whole.proposed("queues").map { $0.text("name") } == carried)
  }

  @Test func aQueueThatDeadLettersByNameIsEmptiedWithItsTarget() async throws {
    let retry: JSONValue = [
      "x-queue-type": "quorum", "x-message-ttl": 100, "x-dead-letter-exchange": "",
      "x-dead-letter-routing-key": "q60",
    ]
    let plan = try await plan(export((1...70).map { ("q\($0)", [:]) } + [("z", retry)]))
    let batch = try #require(
      ["batch_1", "batch_2"].compactMap { words($0, in: plan) }.first { $0.contains("z") })
    #expect(try #require(batch.firstIndex(of: "z")) < #require(batch.firstIndex(of: "q60")))
    let files = plan.procedure.files.filter { $0.name.hasPrefix("quorum-") }
    let replaced = String(decoding: files.flatMap(\.bytes), as: UTF8.self)
    #expect(replaced.contains("\"q60\"") && !replaced.contains("\"z\""))
  }

  @Test func anOldClusterIsUpgradedBeforeItsQueuesAreConverted() async throws {
    let plan = try await plan(export([("a", [:])], version: "3.11.28")) {
      $0.targetVersion = "4.3.6"
    }
    #expect(plan.procedure.path.map(\.series) == [[3, 11], [3, 12], [3, 13], [4, 2], [4, 3]])
    let ids = plan.procedure.steps.map(\.id)
    let order = [
      "flags-3-11", "upgrade-3-3-13", "replace-1", "upgrade-1-4-2", "flags-4-2", "upgrade-1-4-3",
    ]
    #expect(ids.filter(order.contains) == order)
  }

  @Test func aSampleTakesEveryGroupAndLeavesTheProcedureWhole() async throws {
    let queues =
      (1...300).map { ("q\($0)", JSONValue.object([])) } + [("small", ["x-max-length": 5])]
    let plan = try await plan(export(queues)) { $0.sample = 4 }
    let small = plan.topology.queues.first { $0.name == "small" }
    #expect(plan.topology.queues.count == 4 && small?.settings["max-length"] == .integer(5))
    #expect(
      plan.procedure.lists.filter { $0.name.hasPrefix("batch") }.flatMap(\.words).count {
        $0 != "/"
      } == 301)
    #expect(plan.export.notes.count == 1)
  }

  /// Both ends name the queue `a`, which the export has.
  @Test(arguments: [
    ("amqp://", "amqp://far", true, false), ("amqp://u:p@far", "amqp://", false, true),
    ("amqp://mq", "amqp://mq", true, true), ("amqp://", "amqp://localhost", true, true),
    ("amqp://far/other", "amqp://mq", false, true),
  ])
  func theEndsOfAShovelAreLocated(
    from: String, to: String, isSourceLocal: Bool, isTargetLocal: Bool
  )
    async throws
  {
    let value: JSONValue = [
      "src-uri": .string(from), "src-queue": "a", "dest-uri": .string(to), "dest-queue": "a",
    ]
    let plan = try await plan(export(withShovel: value))
    let link = try #require(plan.whole.links.first)
    #expect(
      (link.source?.vhost != nil, link.destination?.vhost != nil) == (isSourceLocal, isTargetLocal))
    #expect(!plan.export.text.contains("far") && !plan.export.text.contains("//mq"))
  }

  private func export(withShovel value: JSONValue) -> String {
    let shovel: JSONValue = ["vhost": "/", "component": "shovel", "name": "s", "value": value]
    return export([("a", [:])], more: [JSONMember("parameters", [shovel])])
  }

  @Test func aShovelWithTwoPossibleEndsIsRefused() async {
    let export = export(withShovel: [
      "src-uri": "amqp://far", "src-queue": "a", "dest-uri": "amqp://mq", "dest-queue": "a",
    ])
    let error = await #expect(throws: CommandFailure.self) { try await plan(export) }
    #expect(error?.status == ExitStatus.corrupt)
  }

  @Test(
    arguments: [["dest-exchange": "", "dest-exchange-key": "a"], ["dest-queue": "a"], [:]]
      as [JSONValue])
  func aShovelThatMayPublishByNameIsPaused(target: JSONValue) async throws {
    let value = target.replacing("src-uri", with: "amqp://far").replacing("src-queue", with: "b")
      .replacing("dest-uri", with: "amqp://")
    #expect(
      try await words("shovels_1", in: plan(export(withShovel: value))) == ["shovel", "/", "s"])
  }

  @Test(arguments: ["migration.backlog.a", "a\nb", String(repeating: "x", count: 240)])
  func aNameThatTheScriptCannotHandleIsRefused(name: String) async {
    let error = await #expect(throws: CommandFailure.self) { try await plan(export([(name, [:])])) }
    #expect(error?.status == ExitStatus.corrupt)
  }

  @Test(
    .needs(.time, gate: .migration),
    arguments: [
      "kill", "kil@empty-1", "kill@emty-1", "back@upgrade-1-4-2", "none,kill@empty-1",
    ])
  func aBadInjectionIsRefused(text: String) async {
    let error = await #expect(throws: CommandFailure.self) { try await plan { $0.inject = [text] } }
    #expect(error?.status == ExitStatus.usage)
  }
}
