import CanonicalJSON
import Harness
import TestNeeds
import Testing
import YAMLDocuments

@Suite struct DefinitionsTests {
  private static let export = #"""
    {"rabbit_version": "3.13.7",
     "users": [{"name": "app", "password_hash": "Quince"}],
     "vhosts": [{"name": "/"}, {"name": "eu", "metadata": {"default_queue_type": "quorum"}}],
     "global_parameters": [{"name": "ratio", "value": 0.75}],
     "parameters": [
      {"vhost": "/", "component": "shovel", "name": "s", "value": {"src-uri": "amqp://a:Quince@h"}},
      {"vhost": "/", "component": "operator_policy", "name": "cap",
       "value": {"pattern": "", "definition": [["max-length", 99999999999999999999]]}}],
     "policies": [
      {"vhost": "/", "name": "base", "pattern": ".*", "definition": {"message-ttl": 1000.0}},
      {"vhost": "/", "name": "ha", "pattern": "^(?!amq\\.)", "priority": 2, "apply-to": "queues",
       "definition": {"ha-mode": "exactly", "ha-params": 2, "max-length": 50}},
      {"vhost": "/", "name": "jobs", "pattern": "^jobs$", "priority": 9,
       "definition": {"max-length": 7, "federation-upstream": "Quince"}},
      {"vhost": "eu", "name": "c", "pattern": "", "apply-to": "classic_queues", "priority": 1,
       "definition": {"max-length": 1}},
      {"vhost": "eu", "name": "q", "pattern": "", "definition": {"max-length": 2}}],
     "queues": [
      {"vhost": "/", "name": "jobs", "durable": false,
       "arguments": {"x-message-ttl": 500, "x-queue-type": "classic", "x-token": "Quince"}},
      {"vhost": "eu", "name": "jobs", "durable": true, "arguments": []},
      {"vhost": "eu", "name": "mail", "arguments": {"x-queue-type": "classic"}}]}
    """#

  private static func file(pattern: String, definition: String = #"{"max-length":1}"#) -> String {
    let quoted = JSONValue.string(pattern).text()
    return "{\"policies\": [{\"name\": \"p\",\n\"pattern\": \(quoted),\n"
      + "\"definition\": \(definition)}]}"
  }

  @Test func eachQueueGetsThePolicyThatRabbitMQWouldChoose() throws {
    let result = try ProfiledQueues(definitions: Self.export)
    #expect(
      result.queues.map(\.policy.pairs) == ["max-length=50", "max-length=50", "message-ttl=1000"])
    #expect(result.mirrored.mirroring.replicas == 2)
    #expect(result.quorum.operatorPolicy["max-length"]?.integer == Int64.max)
    #expect(result.unsupportedByQuorum == ["ha-mode", "ha-params"])
    let others = [
      "policy jobs", "vhosts (2)", "users (1)", "global_parameters (1)", "parameters: shovel (1)",
      "queues (3)", "policies of other virtual hosts (2)",
    ]
    #expect(Array(result.omittedKeys.dropFirst(2)) == others)
  }

  @Test func aQuorumQueueGetsTheSupportedKeysOfTheOnlyMatchingPolicy() throws {
    let keys = #"{"ha-mode": "all", "ha-promote-on-shutdown": "always", "message-ttl": 9}"#
    let result = try ProfiledQueues(definitions: Self.file(pattern: ".", definition: keys))
    #expect(result.quorum.policy.pairs == "message-ttl=9")
    #expect(result.mirrored.mirroring.promoteOnShutdown == Promotion.always)
    #expect(result.omitted.map { $0.reason.contains("whole policy") } == [true, true])
  }

  @Test func optionsOverrideTheDefinitionsKeyByKey() throws {
    let result = try ProfiledQueues(
      definitions: Self.export, policy: ["ha-params=3", "overflow=reject-publish"])
    #expect(result.mirrored.policy.pairs == "max-length=50 overflow=reject-publish")
    #expect(result.mirrored.mirroring.replicas == 3)
  }

  @Test(arguments: [
    ("jobs@/", "max-length=7", "x-message-ttl=500"), ("/jobs", "max-length=7", "x-message-ttl=500"),
    ("eu/jobs", "max-length=2", ""), ("jobs@eu", "max-length=2", ""), ("mail", "max-length=1", ""),
  ])
  func likeCopiesAQueue(like: String, policy: String, arguments: String) throws {
    let result = try ProfiledQueues(definitions: Self.export, like: like)
    for queue in result.queues {
      #expect(queue.policy.pairs == policy)
      #expect(queue.options.arguments.pairs == arguments)
    }
    #expect(result.omittedKeys.contains("non-durable") == !arguments.isEmpty)
    let everything = String(describing: result)
    #expect(!everything.contains("Quince"))
  }

  @Test(arguments: [("jobs", "jobs@eu"), ("mial", "\"mail\"")])
  func likeSuggestsAName(like: String, hint: String) throws {
    let error = try #require(throws: DocumentError.self) {
      try ProfiledQueues(definitions: Self.export, like: like)
    }
    #expect(error.problem.contains(hint))
  }

  @Test func likeNeedsDefinitions() throws {
    let error = try #require(throws: DocumentError.self) { try ProfiledQueues(like: "jobs") }
    #expect(error.file == "--like")
  }

  /// The name is `stoat.kill.plain`.
  @Test(
    .needs(.time),
    arguments: [
      ("", true), ("kill", true), ("^kill", false), (#"^stoat\.[a-z]{4}\.(quorum|plain)$"#, true),
      (#"^(?!amq\.|reply_).*"#, true), ("^(?!sto)", false), ("^(?!.*plain$)", false),
      ("(?i)KILL", true), ("KILL", false), (#"\bkill\b"#, true),
      (#"\bill"#, false), (#"^[\w.-]+$"#, true), ("^[^.]+$", false), ("l{3,}", false),
      ("^[[:alpha:]]+?[.]", true), (#"\Qt.k\E"#, true), ("a{", false),
      ("(?<!plain)$", false), ("(?<!dlq)$", true), ("^(.*)*(.*)*[xy]$", false),
    ])
  func patternsAreSearchedFor(pattern: String, matches: Bool) throws {
    let result = try ProfiledQueues(definitions: Self.file(pattern: pattern))
    #expect(result.classic.policy.isEmpty != matches)
  }

  private static let malformed: [(String, Int?, String?)] = [
    (file(pattern: "*"), 2, "policies[0].pattern"), (file(pattern: "(a"), 2, "policies[0].pattern"),
    (file(pattern: "[a"), 2, "policies[0].pattern"),
    (file(pattern: "", definition: #"{"a": {"b": "Quince"}}"#), 3, "policies[0].definition.a"),
    (file(pattern: "", definition: #"{"expires": 0.5}"#), 3, "policies[0].definition.expires"),
    (file(pattern: "", definition: #"{"ha-mode": "nodes"}"#), 3, "policies[0].definition"),
    ("{\n\"policies\": \"Quince\"}", 2, "policies"), ("{\"users\":\n\n[Quince]}", 3, nil),
    (#"{"password": "Quince"}"#, nil, nil),
  ]

  @Test(arguments: malformed)
  func errorsNameThePlaceAndNoSecret(text: String, line: Int?, path: String?) throws {
    let error = try #require(throws: DocumentError.self) { try ProfiledQueues(definitions: text) }
    #expect(error.file == "export.json")
    #expect(error.line == line)
    #expect(error.path == path)
    #expect(!error.description.contains("Q"))
  }

  @Test func theConfigurationsDefaultOperatorPoliciesApply() throws {
    let lines = [
      ("a.vhost_pattern", "^eu$"), ("a.max_length", "1"), ("b.queue_pattern", "mirrored"),
      ("b.max_length_bytes", "1KB"), ("b.message_ttl", "1w"),
      ("b.classic_queues.ha_mode", "exactly"), ("b.classic_queues.ha_params", "2"),
    ]
    let result = try ProfiledQueues(
      policy: ["ha-mode=exactly,ha-params=1"],
      conf: lines.map { ConfSetting("default_policies.operator." + $0.0, $0.1) })
    let limits = "max-length-bytes=1024 message-ttl=604800000"
    #expect(result.queues.map(\.operatorPolicy.pairs) == ["", limits, ""])
    #expect(result.mirrored.mirroring.replicas == 2)
    #expect(result.omittedKeys.contains("operator policy a"))
  }
}
