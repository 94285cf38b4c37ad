import CanonicalJSON
import Configurations
import Environment
import Harness
import Testing
import YAMLDocuments

@Suite struct QueueInventoryTests: ExportBuilding {
  @Test func queuesAreGroupedByTheirEffectiveSettingsInAnyOrder() throws {
    let queues = [
      queue("a", ["x-message-ttl": 5]), queue("b1"), queue("b2", ["x-message-ttl": 9]),
      queue("b3", ["x-message-ttl": 1]),
      queue("c", ["x-dead-letter-exchange": "c"]), queue("d", ["x-dead-letter-exchange": "d"]),
      queue("d"),
    ]
    let policies = [policy("ttl", "^b", ["message-ttl": 5])]
    let survey = try inventory(queues, policies: policies).survey
    #expect(
      survey.groups.map { $0.members.flatMap(\.queues) } == [
        ["a", "b1", "b2"], ["c", "d"], ["b3"],
      ])
    #expect(try inventory(queues.dropLast().reversed(), policies: policies).survey == survey)
    #expect(try QueueSurvey(JSONReader(survey.json, path: "")) == survey)
  }

  @Test(arguments: [
    (#""durable": true"#, "4.2.5", "unchanged delivery-limit"),
    (#""durable": false, "auto_delete": true"#, "4.2.5", "blocked non-durable auto-delete"),
    (#""arguments": {"x-max-priority": 5}"#, "4.2.5", "blocked max-priority"),
    (
      #""arguments": {"x-max-priority": 5}"#, "4.3.6",
      "needs-changes max-priority delivery-limit max-priority-in-place"
    ),
    (
      #""arguments": {"x-overflow": "reject-publish-dlx"}"#, "4.2.5",
      "needs-changes overflow delivery-limit"
    ),
    (#""arguments": {"x-queue-mode": "lazy"}"#, "4.2.5", "needs-changes queue-mode delivery-limit"),
    (#""arguments": {"x-message-ttl": 5}"#, "3.9.9", "blocked message-ttl"),
    (#""arguments": {"x-expires": 5}"#, "4.2.5", "needs-changes expires delivery-limit"),
    (#""durable": true"#, "3.10.8", "needs-changes queue-type delivery-limit"),
    (
      #""arguments": {"x-dead-letter-exchange": "e"}"#, "4.2.5",
      "unchanged delivery-limit dead-letter-strategy"
    ),
    (
      #""auto_delete": true, "arguments": {"x-queue-master-locator": "random"}"#, "4.3.6",
      "blocked auto-delete queue-master-locator"
    ),
    (#""type": "quorum""#, "4.2.5", "not-needed delivery-limit"),
    (#""type": "stream""#, "4.2.5", "not-needed"),
  ])
  func eachGroupSaysWhatBlocksItOrChanges(fields: String, target: String, expected: String) throws {
    let group = try inventory([JSONValue(parsing: #"{"name": "a", \#(fields)}"#)], target: target)
      .survey.groups[0]
    #expect(
      ([group.readiness.rawValue] + group.concerns.map(\.key)).joined(separator: " ") == expected)
  }

  @Test(arguments: [
    (#""ha-params": 2"#, "3.13.7", true), (#""ha-params": 1"#, "3.13.7", false),
    (#""ha-params": 2"#, "4.0.5", false),
    (#""ha-params": 2, "queue-leader-locator": "balanced""#, "3.13.7", false),
    (#""ha-params": 2, "max-in-memory-length": 1"#, "3.10.8", true),
    (#""ha-params": 2, "max-in-memory-length": 1"#, "3.13.7", false),
  ])
  func replicationDependsOnTheVersion(keys: String, version: String, isReplicated: Bool) throws {
    let mirroring = policy("ha", "", try JSONValue(parsing: #"{"ha-mode": "exactly", \#(keys)}"#))
    #expect(
      try inventory([queue("a")], policies: [mirroring], version: version).survey.groups[0]
        .isReplicated == isReplicated)
  }

  @Test func aLimitThatTheMoveWouldLiftIsAChange() throws {
    let cap = JSONMember(
      "operator_policies", [policy("cap", "", ["ha-mode": "all", "max-length": 5])])
    let group = try inventory([queue("a")], rest: [cap]).survey.groups[0]
    #expect(group.readiness == .needsChanges && group.concerns[0].key == "max-length")
  }

  @Test(arguments: ["audit", "orders"])
  func aQueueOfAPluginDecidesNothingForOthers(name: String) throws {
    let survey = try inventory([queue(name), queue("mqtt-subscription-aqos1"), queue("z")]).survey
    #expect(survey.groups.map(\.readiness) == [.unchanged, .blocked])
    #expect(survey.groups.map(\.count) == [2, 1])
  }

  @Test(arguments: [
    ("3.13.7", "3.13.7", "redeclaration global-prefetch exclusive-consumer cancel-on-ha-failover"),
    (
      "3.13.7", "4.2.5",
      "redeclaration global-prefetch exclusive-consumer cancel-on-ha-failover-in-place priority "
        + "feature-flags max-message-size frame-max x-death"
    ),
    (
      "4.2.5", "4.3.6",
      "redeclaration global-prefetch-in-place global-prefetch exclusive-consumer priority "
        + "delivery-limit feature-flags"
    ),
  ])
  func concernsAboutClientsDependOnTheVersions(version: String, target: String, keys: String) throws
  {
    let concerns = try inventory([queue("a")], version: version, target: target).survey.concerns
    #expect(concerns.map(\.key).joined(separator: " ") == keys)
    #expect(concerns.allSatisfy { $0.source?.isEmpty == false })
  }

  @Test(arguments: [("4.2.5", false), ("4.3.6", true)])
  func aTransientQueueNeedsAPermitFrom43On(target: String, needsPermit: Bool) throws {
    let group = try inventory([["name": "a", "durable": false]], target: target).survey.groups[0]
    #expect(group.concerns[0].text.contains("transient_nonexcl_queues") == needsPermit)
  }

  @Test func aPolicyThatTheUpgradeActivatesIsAChange() throws {
    let policies = [policy("p", "", ["queue-leader-locator": "balanced", "message-ttl": 5])]
    let group = try inventory([queue("a", ["x-max-priority": 3])], policies: policies).survey
      .groups[0]
    #expect(group.concerns.map(\.key) == ["max-priority", "message-ttl"])
  }

  @Test func aDefaultTypeDoesNotApplyToTheQueuesOfANodesExport() throws {
    let vhosts = JSONMember("vhosts", [["name": "/", "default_queue_type": "quorum"]])
    let files = [[vhosts], [vhosts, JSONMember("rabbitmq_version", "3.13.7")]]
    #expect(
      try files.map { try inventory([queue("a")], rest: $0).survey.groups[0].type } == [
        .quorum, .classic,
      ])
  }

  @Test(arguments: ["^ab?c", "^ax*c", #"^a\.{0}c"#, "^x|c", "^ac$", "^ac", "^a(?i)C", #"^a\w"#])
  func aLiteralPrefixHidesNoMatch(pattern: String) throws {
    #expect(
      try inventory([queue("ac")], policies: [policy("p", pattern, ["max-length": 1])]).survey
        .groups[0].members[0].policy == "p")
  }

  @Test func allPatternsShareOneTimeBudget() throws {
    let queues = (0..<100).map { queue("aaaaaaaa\($0)") }
    let policies = [
      policy("fine", "^a", ["max-length": 1]), policy("slow", "^(.*)*[xy]$", ["max-length": 1]),
    ]
    #expect(try inventory(queues, policies: policies).survey.count == 100)
    var now = Instant.zero
    let error = try #require(throws: DocumentError.self) {
      try inventory(queues, policies: policies) {
        now = now + .seconds(1)
        return now
      }
    }
    #expect(error.problem.hasPrefix("policy slow:"))
  }
}
