import CanonicalJSON
import Configurations
import Environment
import Harness
import Testing

/// Tests/Programs/proposal_routes.py checks on RabbitMQ that proposals route like their exports.
@Suite struct MigrationProposalTests: ExportBuilding {
  private func text(of proposal: MigrationProposal) -> String {
    String(decoding: proposal.export, as: UTF8.self)
  }

  /// Some values of each entry of a section.
  private func rows(_ section: String, _ keys: String..., in proposal: MigrationProposal) throws
    -> [String]
  {
    try JSONReader(JSONValue(parsingLeniently: text(of: proposal)), path: "").array(section).map {
      entry in
      keys.compactMap { entry.value[$0]?.text() }.joined(separator: " ").filter {
        !"\"\n".contains($0)
      }
    }
  }

  @Test func theProposalSparesOtherQueuesAndHasNoSecret() throws {
    let shovel: JSONValue = [
      "component": "shovel", "name": "out",
      "value": ["src-queue": "b", "dest-uri": "amqp://a:Quince@h"],
    ]
    let found = try inventory(
      [
        queue("a.1", ["x-dead-letter-exchange": "one", "x-token": "Quince"]),
        queue("a.2", ["x-queue-type": "quorum"]), queue("b"), queue("c", ["x-max-priority": 3]),
      ],
      policies: [
        policy(
          "all", "",
          ["ha-mode": "all", "max-length": 5, "federation-upstream": "up", "password": "Quince"]),
        policy("b", "^b", ["ha-mode": "all"], priority: 7),
      ],
      rest: [
        JSONMember("users", [["name": "Quince"]]), JSONMember("parameters", [shovel]),
        JSONMember("bindings", [binding("amq.topic", "", "b"), binding("absent", "", "b")]),
      ])
    let proposal = try #require(MigrationProposal(found))
    #expect(
      proposal.policies.map { "\($0.name) \($0.pattern) \($0.priority) \($0.definition.pairs)" }
        == [
          #"all-quorum ^(a\.1)$ 8 federation-upstream=up max-length=5 "#
            + "queue-leader-locator=balanced",
          "b-quorum ^b 9 queue-leader-locator=balanced",
        ])
    #expect(
      proposal.queues.map(\.arguments.pairs) == [
        "x-dead-letter-exchange=one x-queue-type=quorum", "x-queue-type=quorum",
      ])
    #expect(
      proposal.differences.map { "\($0.kind) \($0.name) \($0.queues.joined(separator: ","))" } == [
        "users  ", "shovel out b", "policy all a.1,c", "policy all a.1,c", "policy b b",
        "argument x-token a.1", "bindings absent b", "virtual-hosts / ",
      ])
    let shown =
      text(of: proposal) + found.survey.json.text() + proposal.differences.map(\.text).joined()
    #expect(proposal.omittedBindings == 1 && !shown.contains("Quince"))
  }

  @Test func everyQueueExchangeAndBindingIsKept() throws {
    let exchanges: JSONValue = [
      ["name": "first", "type": "topic"], ["name": "later", "type": "x-delayed-message"],
      ["name": "unbound", "type": "fanout"],
    ]
    let found = try inventory(
      [
        queue("moves", ["x-own": 1, "x-queue-mode": "lazy"]), queue("stays", ["x-max-priority": 3]),
        ["name": "log", "type": "stream"], queue("amq.gen-1"),
      ],
      rest: [
        JSONMember("exchanges", exchanges),
        JSONMember(
          "bindings",
          [
            binding("first", "#", "later", of: "exchange"), binding("later", "", "stays"),
            binding("first", "", "amq.gen-1"),
          ]),
      ])
    let proposal = try #require(MigrationProposal(found))
    #expect(
      try rows("queues", "name", "arguments", in: proposal) == [
        "moves {x-own:1,x-queue-type:quorum}", "stays {x-max-priority:3,x-queue-type:classic}",
        "log {x-queue-type:stream}",
      ])
    #expect(try rows("exchanges", "name", in: proposal) == ["first", "later", "unbound"])
    #expect(
      try rows("bindings", "source", "destination", in: proposal) == ["first later", "later stays"])
    #expect(proposal.differences.flatMap(\.queues) == ["amq.gen-1"])
    #expect(found.survey.links.map(\.queues) == [["stays"]])
    #expect(proposal.sample(of: 10).untriedBindings == 2)
  }

  @Test(arguments: [
    ("3.13.7", ["ha all 3 {ha-mode:all}", "spare exchanges 1 {alternate-exchange:e}"]),
    (
      "4.2.5",
      [
        "ha-classic classic_queues 3 {queue-leader-locator:client-local}",
        "ha-exchanges exchanges 3 {queue-leader-locator:client-local}",
        "spare exchanges 1 {alternate-exchange:e}",
      ]
    ),
  ])
  func aPolicyThatTheTargetRefusesStillHidesThoseBelowIt(target: String, expected: [String]) throws
  {
    let spare: JSONValue = [
      "name": "spare", "pattern": "", "apply-to": "exchanges", "priority": 1,
      "definition": ["alternate-exchange": "e"],
    ]
    let policies = [policy("ha", "", ["ha-mode": "all"], priority: 3), spare]
    let proposal = try #require(
      MigrationProposal(try inventory([queue("a")], policies: policies, target: target)))
    let found = try rows("policies", "name", "apply-to", "priority", "definition", in: proposal)
    #expect(found.dropLast() == expected)
  }

  @Test(arguments: [
    ([true, false], ["p0-classic 8", "p1 7"]), ([false, true], ["p0 9", "p1-classic 7"]),
    ([true, false, true], ["p1 8"]),
  ])
  func theReplacementOfAnOperatorPolicyOutranksNoOriginal(areMirrored: [Bool], expected: [String])
    throws
  {
    let operators = areMirrored.enumerated().map { index, isMirrored in
      policy(
        .string("p\(index)"), "",
        isMirrored ? ["ha-mode": "all", "max-length": 5] : ["max-length": 9],
        priority: .count(9 - index))
    }
    let found = try inventory(
      [queue("a")], rest: [JSONMember("operator_policies", .array(operators))])
    let export = try JSONValue(parsing: try #require(MigrationProposal(found)).export)
    let ranks = try JSONReader(export, path: "").array("parameters").map {
      try "\($0.string("name")) \($0.member("value").member("priority").value.text())"
    }
    #expect(ranks == expected)
  }

  @Test func aRouteThatLooksLikeAnAddressIsKept() throws {
    let found = try inventory(
      [queue("a", ["x-dead-letter-routing-key": "queue://dead"])],
      policies: [policy("p", "", ["dead-letter-exchange": "urn:dlx@shop"])])
    let proposal = try #require(MigrationProposal(found))
    #expect(found.survey.groups[0].readiness == .unchanged)
    #expect(text(of: proposal).contains("queue://dead"))
    #expect(text(of: proposal).ranges(of: "urn:dlx@shop").count == 2)
  }

  @Test(arguments: [("3.13.7", "quorum", "{default_queue_type:quorum}"), ("4.0.5", nil, "{}")])
  func theDefaultTypeOfTheNodesIsNotOverridden(version: String, type: String?, metadata: String)
    throws
  {
    var found = try inventory([["name": "a", "vhost": "v"]], version: version)
    found.defaultQueueType = type
    #expect(
      try rows("vhosts", "metadata", in: try #require(MigrationProposal(found))) == [metadata])
  }

  @Test func anExchangeThatNeedsAPluginOrIsUnknownIsNamed() throws {
    let bindings: JSONValue = [
      binding("amq.rabbitmq.event", "#", "a"), binding("amq.own", "", "a"),
    ]
    let found = try inventory([queue("a")], rest: [JSONMember("bindings", bindings)])
    #expect(found.survey.links.map(\.name) == ["amq.rabbitmq.event"])
    #expect(MigrationProposal(found)?.differences.first?.name == "amq.own")
  }

  @Test func aDecimalNumberStaysANumber() throws {
    let export = #"""
      {"queues": [{"name": "a 1.5 \" 2.5"}], "bindings": [{"source": "amq.headers",
       "destination": "a 1.5 \" 2.5", "arguments": {"size": -1.5e3, "text": "1.5", "whole": 7}}]}
      """#
    let found = try QueueInventory(NamedText(name: "e.json", text: export), now: { .zero })
    let written = text(of: try #require(MigrationProposal(found)))
    for part in [#""size": -1.5e3"#, #""text": "1.5""#, #""whole": 7"#, #""a 1.5 \" 2.5""#] {
      #expect(written.contains(part))
    }
  }

  @Test(arguments: [("3.10.8", 0), ("4.2.5", 1), ("4.3.6", 2)])
  func unchangedClientsGetTheSettingsThatTheyNeed(target: String, count: Int) throws {
    let queues: [JSONValue] = [
      ["name": "a", "vhost": "fit"], ["name": "b", "vhost": "fit", "durable": false],
      ["name": "a", "vhost": "mixed"], ["name": "mqtt-subscription-a", "vhost": "mixed"],
      ["name": "a", "vhost": "lazy", "arguments": ["x-queue-mode": "lazy"]],
    ]
    let vhosts = JSONMember("vhosts", [["name": "empty"]])
    let proposal = try #require(
      MigrationProposal(try inventory(queues, target: target, rest: [vhosts])))
    #expect(proposal.settings.count == count && proposal.vhostsFitForQuorumDefault == ["fit"])
    #expect(
      try rows("vhosts", "name", "metadata", in: proposal).prefix(2) == [
        "empty {}", "fit {default_queue_type:classic}",
      ])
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
    #expect(!text(of: proposal).contains("\"vhost\""))
  }

  @Test func aSampleHasEveryGroup() throws {
    let found = try inventory((0..<50).map { queue("a\($0)") } + [queue("z", ["x-max-length": 1])])
    #expect(MigrationProposal(found)?.sample(of: 3).queues.map(\.name) == ["a0", "z", "a1"])
  }
}
