import CanonicalJSON
import Configurations
import Environment
import Harness
import Program
import Report
import Requests
import TestSupport
import Testing

@testable import Procedures
@testable import Rehearsal

/// What the options of `stoat rehearse` make of an export, without a cluster.
@Suite struct RehearsalPlanTests: RehearsalPlanning {
  let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  /// The queues that the files of a procedure create as quorum queues.
  private func quorumQueues(of procedure: Procedure) throws -> Set<String> {
    let entries = try procedure.files.filter { $0.name.hasPrefix("quorum-") }.flatMap {
      try JSONReader(JSONValue(parsing: $0.bytes), path: "").member("queues").array().map(\.value)
    }
    let quorum = entries.filter { $0["arguments"]?["x-queue-type"] == "quorum" }
    return Set(quorum.compactMap { $0.text("name") }).subtracting(["audit.log"])
  }

  @Test(arguments: ["in-place", "blue-green"])
  func onlyTheSelectedQueuesAreConverted(route: String) async throws {
    let plan = try await plan(route: route) { $0.queues = ["orders.paid@shop", "invoices.send"] }
    for procedure in [plan.procedure, plan.tested] {
      #expect(try quorumQueues(of: procedure) == ["orders.paid", "invoices.send"])
    }
    #expect(plan.procedure.risks.contains { $0.contains("stay classic") })
  }

  @Test func aGroupSelectsItsQueues() async throws {
    let group = try #require(
      try await plan().whole.survey.groups.first { $0.readiness == .unchanged })
    let plan = try await plan { $0.groups = ["\(group.id)"] }
    #expect(try quorumQueues(of: plan.procedure) == Set(group.members.flatMap(\.queues)))
  }

  @Test(arguments: [
    ("queue", "orders.payd@shop", "orders.paid@shop"), ("queue", "notify.sms", "cannot move"),
    ("queue", "audit.log", "no selected queue"), ("group", "99", "takes 1 to"),
    ("ignore", "(", "cannot compile"), ("ignore", ".*", "empty name"),
  ])
  func aWrongSelectionIsRefused(option: String, value: String, problem: String) async throws {
    let error = await #expect(throws: CommandFailure.self) {
      try await plan {
        if option == "queue" { $0.queues = [value] }
        if option == "group" { $0.groups = [value] }
        if option == "ignore" { $0.ignoredQueues = [value] }
      }
    }
    #expect(error?.message.contains(problem) == true, "\(String(describing: error))")
  }

  @Test(arguments: ["in-place", "blue-green"])
  func ignoredQueuesAreInNoFileOfTheScript(route: String) async throws {
    let plan = try await plan(route: route) { $0.ignoredQueues = ["^rpc\\.", "^audit"] }
    let text = plan.procedure.files.map { String(decoding: $0.bytes, as: UTF8.self) }.joined()
    #expect(!text.contains("rpc.pricing") && !text.contains("audit.log"))
    #expect(text.contains("^audit") && text.contains("orders.paid"))
  }

  @Test(arguments: ["in-place", "blue-green"])
  func theOperatorIsNotToldToDoTheScriptsWork(route: String) async throws {
    let markdown = try await Runbook(plan(route: route), result: nil).document.markdown
    let tasks = try #require(markdown.firstMatch(of: #/(?s)Before you begin(.*?)How to run it/#)).1
    #expect(!tasks.contains("feature-flags") && tasks.contains("frame-max"))
    #expect(tasks.contains("-in-place") == (route == "in-place"))
  }

  @Test(arguments: [false, true]) func aQueueWithATTLHasConsumersUnlessItIsNamed(isNamed: Bool)
    async throws
  {
    let plan = try await plan { $0.retryQueues = isNamed ? ["(?i)retry"] : [] }
    #expect(plan.flow.consumed.contains { $0.name == "retry.orders.5s" } == !isNamed)
    #expect(plan.notes.contains { $0.contains("--retry-queues '(?i)retry'") } == !isNamed)
    let step = RehearsalEvent(time: 40_000, kind: .step, text: "pause-1")
    let events = [
      RehearsalEvent(kind: .route, text: "r", queues: ["q"]), RehearsalEvent(kind: .sent),
      RehearsalEvent(kind: .handled, text: "q"), step,
    ]
    var result = RehearsalResult(plan, command: "")
    result.runs = [RehearsalResult.Run(name: "run-1", injection: nil, account: RunAccount(events))]
    let expiring = "retry.orders.5s@shop"
    #expect(plan.expiryWarning(after: result)?.contains(expiring) == (isNamed ? nil : true))
    #expect(plan.expiryWarning(after: result)?.contains("retry.orders.1m") != true)
  }

  @Test(arguments: [true, false]) func limitsThatTheTestClusterLacksAreListed(isLimited: Bool)
    async throws
  {
    let export = try ProjectFiles.text("Tests/Programs/installation.json").replacing(
      #/"limits": \[\]/#, with: isLimited ? #""limits": {"max-queues": 40}"# : #""limits": []"#)
    let note = try await plan(export).notes.first { $0.contains("limits of these virtual hosts") }
    #expect(note?.hasSuffix("shop, billing.") == (isLimited ? true : nil))
  }

  /// Each queue expires its messages into a fanout exchange that leads to all of them.
  @Test(arguments: [(3, true), (50, false)])
  func retryQueuesThatMultiplyMessagesAreLeftOut(count: Int, isFollowed: Bool) async throws {
    let names = (0..<count).map { "q\($0)" }
    let retry: JSONValue = ["x-message-ttl": 1000, "x-dead-letter-exchange": "amq.fanout"]
    let queues = (names + ["end"]).map { name -> JSONValue in
      [
        "vhost": "/", "name": .string(name), "durable": true,
        "arguments": name == "end" ? [:] : retry,
      ]
    }
    let bindings = (names + ["end"]).map { name -> JSONValue in
      [
        "vhost": "/", "source": "amq.fanout", "destination": .string(name),
        "destination_type": "queue", "routing_key": "",
      ]
    }
    let export: JSONValue = [
      "rabbit_version": "3.13.7", "queues": .array(queues), "bindings": .array(bindings),
    ]
    let plan = try await plan(export.text()) { $0.retryQueues = ["^q"] }
    #expect(plan.flow.routes.map(\.key) == (isFollowed ? ["end"] + names + [""] : ["end"]))
    #expect(plan.notes.contains { $0.contains("multiply") } == !isFollowed)
  }

  @Test func editsOfTheFilesBesideAScriptReachTheTestCluster() async throws {
    let generated = try await plan().procedure
    for (name, bytes) in generated.files {
      let text = String(decoding: bytes, as: UTF8.self).replacing("\n", with: "\r\n")
      let edited = text.replacing(
        "\"x-queue-type\": \"quorum\"",
        with: "\"x-queue-type\": \"quorum\", \"x-delivery-limit\": 7")
      try scratch.write(name, name == "quorum-2.json" ? edited : text)
    }
    let script = try scratch.write("migrate.sh", generated.script)
    let plan = try await plan { $0.script = script }
    let files = try #require(plan.script).files(for: plan.tested)
    #expect(files.map(\.name) == ["quorum-2.json"])
    let queues = try JSONReader(JSONValue(parsing: files[0].bytes), path: "").member("queues")
    let retry = try queues.array().map(\.value).first { $0["name"] == "retry.orders.10m" }
    // The edit is there, and so is the test cluster's shorter TTL.
    #expect(retry?["arguments"]?["x-delivery-limit"] == 7)
    #expect(retry?["arguments"]?["x-message-ttl"] == 5000)
  }

  @Test func aChangeAppliesEntryByEntry() {
    let old: JSONValue = [["name": "a", "n": 1], ["name": "b", "n": 1], ["name": "c", "n": 1]]
    let new: JSONValue = [["name": "a", "n": 1, "m": 2], ["name": "c", "n": 3], ["name": "d"]]
    let own: JSONValue = [["name": "a", "n": 9], ["name": "b", "n": 1], ["name": "e"]]
    #expect(
      own.applying(from: old, to: new) == [
        ["name": "a", "n": 9, "m": 2], ["name": "e"], ["name": "d"],
      ])
  }
}
