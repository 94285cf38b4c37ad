import CanonicalJSON
import Configurations
import Environment
import Harness
import Testing
import YAMLDocuments

@Suite struct QueueInventoryTests {
  private func inventory(
    _ queues: [JSONValue], policies: [JSONValue] = [], version: String = "3.13.7",
    target: String = "4.2.5",
    rest: [JSONMember] = [], now: () -> Instant = { .zero }
  ) throws -> QueueInventory {
    let export = [
      JSONMember("rabbit_version", .string(version)), JSONMember("queues", .array(queues)),
      JSONMember("policies", .array(policies)),
    ]
    return try QueueInventory(
      NamedText(name: "export.json", text: JSONValue.object(export + rest).text()),
      target: BrokerRelease(target), now: now)
  }

  private func queue(_ name: String, _ arguments: JSONValue = [:]) -> JSONValue {
    ["name": .string(name), "arguments": arguments]
  }

  private func policy(
    _ name: JSONValue, _ pattern: String, _ definition: JSONValue, priority: JSONValue = 0
  ) -> JSONValue {
    ["name": name, "pattern": .string(pattern), "definition": definition, "priority": priority]
  }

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
    (#""arguments": {"x-max-priority": 5}"#, "4.3.6", "needs-changes max-priority delivery-limit"),
    (
      #""arguments": {"x-overflow": "reject-publish-dlx"}"#, "4.2.5",
      "needs-changes overflow delivery-limit"
    ),
    (#""arguments": {"x-queue-mode": "lazy"}"#, "4.2.5", "needs-changes queue-mode delivery-limit"),
    (#""arguments": {"x-message-ttl": 5}"#, "3.9.9", "blocked message-ttl"),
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

  @Test func theProposalSparesOtherQueuesAndHasNoSecret() throws {
    let found = try inventory(
      [
        queue("a.1", ["x-dead-letter-exchange": "one", "x-token": "Quince"]),
        queue("a.2", ["x-queue-type": "quorum"]), queue("b"), queue("c", ["x-max-priority": 3]),
      ],
      policies: [
        policy("all", "", ["ha-mode": "all", "max-length": 5, "federation-upstream": "Quince"]),
        policy("b", "^b", ["ha-mode": "all"], priority: 7),
      ],
      rest: [
        JSONMember("users", [["name": "Quince"]]),
        JSONMember("parameters", [["component": "shovel", "value": "Quince"]]),
        JSONMember(
          "bindings",
          .array(
            ["amq.topic", "delayed"].map {
              ["source": $0, "destination": "b", "destination_type": "queue"]
            })),
      ])
    let proposal = try #require(MigrationProposal(found))
    #expect(
      proposal.policies.map { "\($0.name) \($0.pattern) \($0.priority) \($0.definition.pairs)" }
        == [
          #"all-quorum ^(a\.1)$ 8 max-length=5 queue-leader-locator=balanced"#,
          "b-quorum ^b 9 queue-leader-locator=balanced",
        ])
    #expect(
      proposal.queues.map(\.arguments.pairs) == [
        "x-dead-letter-exchange=one x-queue-type=quorum", "x-queue-type=quorum",
      ])
    let (json, omitted) = proposal.definitions()
    #expect(omitted == 1 && !(json.text() + found.survey.json.text()).contains("Quince"))
  }

  @Test func aPolicyThatIsMeantForQuorumQueuesIsKept() throws {
    let policies = [
      policy("ha", "", ["ha-mode": "all", "max-length": 5]),
      policy("qq", "", ["delivery-limit": 50], priority: 5),
    ]
    let proposal = try #require(MigrationProposal(try inventory([queue("a")], policies: policies)))
    #expect(proposal.policies.map(\.pattern) == ["^(a)$"])
    #expect(
      proposal.policies[0].definition.pairs
        == "delivery-limit=50 max-length=5 queue-leader-locator=balanced")
    #expect(!proposal.export().json.text().contains("\"vhost\""))
  }

  @Test func aDefaultTypeDoesNotApplyToTheQueuesOfANodesExport() throws {
    let vhosts = JSONMember("vhosts", [["name": "/", "default_queue_type": "quorum"]])
    let files = [[vhosts], [vhosts, JSONMember("rabbitmq_version", "3.13.7")]]
    #expect(
      try files.map { try inventory([queue("a")], rest: $0).survey.groups[0].type } == [
        .quorum, .classic,
      ])
  }

  @Test func aSampleHasEveryGroup() throws {
    let found = try inventory((0..<50).map { queue("a\($0)") } + [queue("z", ["x-max-length": 1])])
    #expect(MigrationProposal(found)?.sample(of: 3).queues.map(\.name) == ["a0", "z", "a1"])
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
