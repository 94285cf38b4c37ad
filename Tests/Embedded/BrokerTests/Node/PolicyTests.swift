import AMQP
import Broker
import Environment
import Testing

/// Validation of policies, the choice among them, and their effect on classic and quorum queues.
@Suite struct PolicyTests {
  private static let validDefinitions: [String] = [
    #"{"ha-mode":"all"}"#,
    #"{"ha-mode":"exactly","ha-params":2,"ha-sync-mode":"automatic"}"#,
    #"{"ha-mode":"nodes","ha-params":["rabbit@a","b"],"ha-promote-on-failure":"when-synced"}"#,
    #"{"max-length":0,"overflow":"reject-publish-dlx","dead-letter-routing-key":"k"}"#,
    #"{"max-age":"7D","queue-version":2}"#,
  ]

  private static let invalidDefinitions: [String] = [
    "", "[]", "{}", #"{"max-lenght":1}"#, #"{"max-length":-1}"#, #"{"max-length":"1"}"#,
    #"{"expires":0}"#, #"{"overflow":"drop"}"#, #"{"max-age":"7"}"#, #"{"ha-params":2}"#,
    #"{"ha-sync-mode":"manual"}"#, #"{"ha-mode":"some"}"#, #"{"ha-mode":"all","ha-params":2}"#,
    #"{"ha-mode":"exactly"}"#, #"{"ha-mode":"exactly","ha-params":0}"#,
    #"{"ha-mode":"nodes","ha-params":[]}"#, #"{"ha-mode":"nodes","ha-params":["a",1]}"#,
    #"{"ha-mode":"all","ha-sync-batch-size":0}"#,
  ]

  private func policy(
    _ definition: String, name: String = "p", pattern: String = "^q", priority: Int32 = 0,
    applyTo: Policy.Target = .all
  ) -> Policy {
    Policy(
      name: name, pattern: pattern, priority: priority, definition: definition, applyTo: applyTo)
  }

  private func ask(_ request: ControlRequest, in cluster: inout NodeCluster) -> ControlAnswer? {
    cluster.seats[0].answers = [:]
    cluster.give(0, .control(ControlNumber(1), request))
    cluster.run(for: .seconds(20)) { $0.seats[0].answers[1] != nil }
    cluster.run(for: .milliseconds(200))
    return cluster.seats[0].answers[1]
  }

  private func set(_ policy: Policy, in cluster: inout NodeCluster) {
    let answer = ask(.setPolicy(policy), in: &cluster)
    #expect(answer == ControlAnswer.done)
  }

  private func clear(_ name: String, in cluster: inout NodeCluster) {
    let answer = ask(.clearPolicy(name), in: &cluster)
    #expect(answer == ControlAnswer.done)
  }

  @Test func definitionsAreValidated() throws {
    for definition in Self.validDefinitions { try policy(definition).validate() }
    for definition in Self.invalidDefinitions {
      let invalid = policy(definition)
      #expect(throws: PolicyError.self, "\(definition)") { try invalid.validate() }
    }
  }

  @Test func aNodeRefusesAnInvalidPolicyAndWarnsOfUnsupportedKeys() throws {
    var cluster = try NodeCluster(1)
    _ = cluster.addGuest(at: 0)
    let answer = ask(.setPolicy(policy(#"{"max-length":1}"#, pattern: "(")), in: &cluster)
    #expect(answer != nil && answer != ControlAnswer.done)
    #expect(cluster.control(0, .policies) == ControlAnswer.policies([]))
    set(policy(#"{"queue-mode":"lazy"}"#), in: &cluster)
    let warnings = cluster.logs.filter { $0.contains("queue-mode is unsupported") }
    #expect(warnings.count == 1)
  }

  @Test func onlyTheApplicablePolicyWithTheHighestPriorityApplies() throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("a.q.classic", by: guest)
    cluster.declare("a.q.quorum", isQuorum: true, by: guest)
    let limit = #"{"max-length":1}"#
    set(policy(limit, name: "low", pattern: "q", priority: -1), in: &cluster)
    set(policy(limit, name: "anchored", pattern: "^q", priority: 9), in: &cluster)
    set(policy(limit, name: "other", pattern: "", priority: 9, applyTo: .exchanges), in: &cluster)
    set(policy(#"{"delivery-limit":3}"#, name: "high", pattern: "q", priority: 1), in: &cluster)
    #expect(cluster.report("a.q.classic", 0)?.policy == "low")
    #expect(cluster.report("a.q.quorum", 0)?.policy == "high")
    cluster.publish(3, to: "a.q.quorum", by: guest)
    #expect(cluster.depth(of: "a.q.quorum", on: 0) == 3)
    clear("high", in: &cluster)
    #expect(cluster.report("a.q.quorum", 0)?.policy == "low")
    #expect(cluster.depth(of: "a.q.quorum", on: 0) == 1)
  }

  @Test(arguments: [false, true])
  func theSmallerLimitAppliesToExistingAndNewQueues(isQuorum: Bool) throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 0)
    cluster.declare("q.old", isQuorum: isQuorum, arguments: ["x-max-length": 4], by: guest)
    cluster.publish(5, to: "q.old", by: guest)
    set(policy(#"{"max-length":2}"#), in: &cluster)
    cluster.declare("q.new", isQuorum: isQuorum, by: guest)
    cluster.declare("q.short", isQuorum: isQuorum, arguments: ["x-max-length": 1], by: guest)
    cluster.publish(5, to: "q.new", by: guest)
    cluster.publish(5, to: "q.short", by: guest)
    cluster.run(for: .seconds(1))
    let seats: [Int] = isQuorum ? [0, 1, 2] : [0]
    for seat in seats {
      let depths: [Int?] = ["q.old", "q.new", "q.short"].map { cluster.depth(of: $0, on: seat) }
      #expect(depths == [2, 2, 1])
    }
  }

  @Test(arguments: [false, true])
  func expiredMessagesGoToThePolicysDeadLetterExchange(isQuorum: Bool) throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("q", isQuorum: isQuorum, by: guest)
    cluster.declare("dead", by: guest)
    let definition =
      #"{"message-ttl":500,"dead-letter-exchange":"","dead-letter-routing-key":"dead"}"#
    set(policy(definition), in: &cluster)
    cluster.publish(2, to: "q", by: guest)
    cluster.run(for: .seconds(3))
    #expect(cluster.depth(of: "q", on: 0) == 0)
    #expect(cluster.depth(of: "dead", on: 0) == 2)
  }

  @Test func messagesThatExpireWhileTheNodeIsDownGoToThePolicysDeadLetterExchange() throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("q", by: guest)
    cluster.declare("dead", by: guest)
    // After the restart, the node is not ready until it has removed this queue.
    cluster.declare(QueueDeclaration(queue: "transient"), by: guest)
    let definition =
      #"{"message-ttl":5000,"dead-letter-exchange":"","dead-letter-routing-key":"dead"}"#
    set(policy(definition), in: &cluster)
    cluster.publish(2, to: "q", by: guest)
    cluster.kill(0, losesPower: false)
    cluster.run(for: .seconds(6))
    try cluster.start(0)
    cluster.run(for: .seconds(5))
    #expect(cluster.depth(of: "q", on: 0) == 0)
    #expect(cluster.depth(of: "dead", on: 0) == 2)
  }

  @Test(arguments: [false, true])
  func expiryCountsFromWhenThePolicyIsSet(isQuorum: Bool) throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("q", isQuorum: isQuorum, by: guest)
    cluster.publish(1, to: "q", by: guest)
    cluster.run(for: .seconds(5))
    set(policy(#"{"expires":2000}"#), in: &cluster)
    #expect(cluster.depth(of: "q", on: 0) == 1)
    cluster.run(for: .seconds(5))
    #expect(cluster.report("q", 0) == nil)
  }

  @Test func anExchangeTakesItsAlternateFromAPolicy() throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("rest", by: guest)
    let binding = QueueBinding(
      queue: "rest", exchange: "amq.fanout", routingKey: "", arguments: [:])
    _ = cluster.perform(guest, .bind(binding))
    set(policy(#"{"alternate-exchange":"amq.fanout"}"#, pattern: "direct"), in: &cluster)
    let message = Publication(exchange: "amq.direct", routingKey: "unbound", body: [1])
    _ = cluster.perform(guest, .publish(message))
    #expect(cluster.depth(of: "rest", on: 0) == 1)
  }

  @Test(arguments: [QueueLimits.Overflow.dropHead, .rejectPublish])
  func provisionalLimitsDropNothingForAPolicy(overflow: QueueLimits.Overflow) {
    var declared = QueueLimits()
    declared.timeToLive = Duration.seconds(9)
    var effective = QueueLimits()
    effective.overflow = overflow
    effective.maxLength = 2
    effective.timeToLive = Duration.seconds(1)
    effective.expiry = Duration.seconds(1)
    var expected = declared
    expected.overflow = overflow
    if overflow == .rejectPublish { expected.maxLength = 2 }
    #expect(effective.provisional(declared: declared) == expected)
  }

  @Test func minMastersSpreadsClassicQueues() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 0)
    cluster.run(for: .seconds(1))
    set(policy(#"{"queue-master-locator":"min-masters"}"#), in: &cluster)
    let names = ["q1", "q2", "q3"]
    for name in names { cluster.declare(name, by: guest) }
    let masters: [Int?] = names.map { cluster.leader(of: $0) }
    #expect(masters == [0, 1, 2])
  }

  @Test(arguments: [false, true])
  func aRestartDoesNotApplyAClearedPolicyAgain(isQuorum: Bool) throws {
    var cluster = try NodeCluster(configure: { $0.logs.entriesOfMessage = 1 })
    let guest = cluster.addGuest(at: 1)
    cluster.declare("q", isQuorum: isQuorum, by: guest)
    set(policy(#"{"max-length":1}"#), in: &cluster)
    clear("p", in: &cluster)
    cluster.publish(3, to: "q", by: guest)
    try cluster.restart(1)
    #expect(cluster.depth(of: "q", on: 1) == 3)
  }
}
