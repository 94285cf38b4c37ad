import Applications
import CanonicalJSON
import Configurations
import Environment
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

  @Test(.needs(.time, gate: .migration), arguments: ["in-place", "blue-green"])
  func onlyTheSelectedQueuesAreConverted(route: String) async throws {
    let plan = try await plan(route: route) { $0.queues = ["orders.paid@shop", "invoices.send"] }
    for procedure in [plan.procedure, plan.tested] {
      #expect(try quorumQueues(of: procedure) == ["orders.paid", "invoices.send"])
    }
    #expect(plan.procedure.risks.contains { $0.contains("stay classic") })
  }

  @Test(.needs(.time, gate: .migration)) func aGroupSelectsItsQueues() async throws {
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

  @Test func aShortTTLOutsideTheSampleIsNamed() async throws {
    let plan = try await plan {
      $0.retryQueues = []
      $0.sample = 1
    }
    var account = RunAccount(steps: [("pause-1", 0)], end: 40_000)
    account.measure(\.consumerPause, between: [0])
    var result = RehearsalResult(plan, command: "")
    result.runs = [RehearsalResult.Run(name: "run-1", injection: nil, account: account)]
    let warning = try #require(plan.expiryWarning(after: result))
    #expect(warning.contains("retry.orders.5s@shop") && !warning.contains("retry.orders.1m"))
  }

  /// The virtual host shop has 19 queues.
  @Test(arguments: [100, 4]) func theScriptGetsAsMuchRoomAsTheLimitsLeave(sample: Int) async throws
  {
    let export = try ProjectFiles.text("Tests/Programs/installation.json").replacing(
      #/"limits": \[\]/#, with: #""limits": {"max-queues": 25, "max-connections": 0}"#)
    let plan = try await plan(export) { $0.sample = sample }
    let limits = plan.topology.exported("parameters").first {
      $0["component"] == "vhost-limits" && $0["vhost"] == "shop"
    }
    let queues = Int64(plan.topology.queues.count { $0.vhost == "shop" })
    #expect(limits?["value"]?["max-queues"] == .integer(queues + 6))
    #expect(limits?["value"]?["max-connections"] == .integer(queues + 10))
    #expect(plan.notes.contains { $0.contains("max-connections") })
  }

  @Test func aClassicQueueStaysClassicUnderAnotherDefault() async throws {
    let plan = try await plan(
      """
      {"rabbit_version": "3.13.7",
       "vhosts": [{"name": "v", "metadata": {"default_queue_type": "quorum"}}],
       "queues": [{"vhost": "v", "name": "legacy", "type": "classic", "durable": true}]}
      """)
    #expect(plan.topology.queues.map { $0.entry["arguments"]?["x-queue-type"] } == ["classic"])
  }

  @Test func programsFindTheArgumentsThatTheyDeclare() async throws {
    let plan = try await plan { $0.plan.applications = ["true"] }
    let lasting = plan.whole.queues.filter(\.outlivesClients)
    #expect(plan.topology.queues.map(\.settings) == lasting.map(\.settings))
  }

  @Test(arguments: [
    ("Expired, script-findings", true), ("1:expired", false), ("step-failed", false),
  ])
  func onlySomeFindingsCanBeAccepted(list: String, isAccepted: Bool) async throws {
    let plan = try? await plan { $0.accepted = [list] }
    #expect(plan?.setup.record.accepted == (isAccepted ? ["expired", "script-findings"] : nil))
  }

  @Test func aFaultAfterTheConversionRunsToTheEnd() async throws {
    let plan = try await plan { $0.inject = ["kill@empty-1", "kill@upgrade-1-4-2"] }
    #expect(plan.injections.map(plan.lastStep) == [plan.tested.lastMove, nil])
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

  /// An edit to a queue that the sample lacks would not be rehearsed, and a script in place would
  /// miss the files of its last batches.
  @Test(
    .needs(.time, gate: .migration),
    arguments: [
      ("in-place", false, 111), ("blue-green", true, 111), ("blue-green", false, 100),
    ])
  func aScriptGetsTheQueuesThatItNeeds(route: String, isEdited: Bool, count: Int) async throws {
    func export(of count: Int) -> String {
      let queues = (1...count).map { #"{"name": "q\#($0)", "vhost": "/", "durable": true}"# }
      return #"{"rabbit_version": "3.13.7", "queues": [\#(queues.joined(separator: ","))]}"#
    }
    let generated = try await plan(export(of: 111), route: route).procedure
    for (name, bytes) in generated.files {
      let text = String(decoding: bytes, as: UTF8.self)
      try scratch.write(name, isEdited ? text.replacing(#""q99""#, with: #""q99", "x": 1"#) : text)
    }
    let script = try scratch.write("migrate.sh", generated.script)
    let edited = try await plan(export(of: 111), route: route) { $0.script = script }
    #expect(edited.topology.queues.count == count)
    #expect(edited.tested.files.map(\.name) == generated.files.map(\.name))
    guard count > 100 else { return }
    await #expect(throws: CommandFailure.self) {
      try await plan(export(of: 501), route: route) { $0.script = script }
    }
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
