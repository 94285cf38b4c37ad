import CanonicalJSON
import Configurations
import Harness
import Operations
import Testing
import YAMLDocuments

@Suite struct QueueOptionsTests {
  @Test func anEmptyRequestChangesNothing() throws {
    let result = try ProfiledQueues()
    #expect(result.queues == ProfiledQueues.unchanged)
    #expect(result.omitted.isEmpty)
  }

  @Test(arguments: [
    ("message-ttl=30s", #"{"message-ttl":30000}"#),
    ("Max_Length = 5, overflow=reject-publish", #"{"max-length":5,"overflow":"reject-publish"}"#),
    ("max-length=1,max-length=2", #"{"max-length":2}"#),
    ("x-max-length-bytes=2KiB", #"{"max-length-bytes":2048}"#),
    (#"{"message-ttl": 1e3, "max-length": "7"}"#, #"{"max-length":7,"message-ttl":1000}"#),
    (#"{"pattern": "^a", "definition": {"max-length": 3}}"#, #"{"max-length":3}"#),
    ("dead-letter-exchange=12", #"{"dead-letter-exchange":"12"}"#),
    ("novel=4,other=true", #"{"novel":4,"other":true}"#),
  ])
  func policyValuesGetRabbitMQsTypes(option: String, json: String) throws {
    for queue in try ProfiledQueues(policy: [option]).queues {
      #expect(queue.policy.json.text() == json)
    }
  }

  @Test(arguments: [
    ("max-length=9", "x-max-length=9"), ("x-message-ttl=1m", "x-message-ttl=60000"),
    (#"{"x-overflow": "drop-head"}"#, "x-overflow=drop-head"), ("team=blue", "team=blue"),
    ("x-queue-type=stream", ""),
  ])
  func argumentsGetTheirPrefix(option: String, pairs: String) throws {
    #expect(try ProfiledQueues(arguments: [option]).quorum.options.arguments.pairs == pairs)
  }

  @Test(arguments: [
    ("--policy", "max-length", "key=value"), ("--policy", "max-length=-1", "at least 0"),
    ("--policy", "overflow=drop-hed", "\"drop-head\""), ("--policy", "{\"a\":", "invalid JSON"),
    ("--policy", "message-ttl=soon", "30s"), ("--policy", "ha-mode=exactly", "ha-params"),
    ("--policy", "max-priority=3", "--queue-arg"), ("--queue-arg", "ha-mode=all", "--policy"),
    ("--queue-arg", "x-max-lenght=3", "x-max-length"), ("--queue-arg", "max-priority=256", "255"),
  ])
  func badValuesAreRefused(option: String, value: String, hint: String) throws {
    let error = try #require(throws: DocumentError.self) {
      try ProfiledQueues(
        policy: option == "--policy" ? [value] : [], arguments: option == "--policy" ? [] : [value])
    }
    #expect(error.file == option)
    #expect(error.problem.contains(hint))
  }

  private static let mirrorings: [(String, Int, [UInt32], SyncMode)] = [
    ("ha-mode=all", 0, [], .manual), ("max-length=1", 0, [], .automatic),
    ("ha-mode=exactly,ha-params=2,ha-sync-mode=automatic", 2, [], .automatic),
    ("ha-mode=exactly,ha-params=5", 3, [], .manual),
    ("ha-mode=nodes,ha-params=rabbit@b,rabbit@c", 0, [1, 2], .manual),
    (#"ha-mode=nodes,ha-params=["n3","n1"]"#, 0, [1, 3], .manual),
  ]

  @Test(arguments: mirrorings)
  func mirroringKeysReachOnlyMirroredQueues(
    option: String, replicas: Int, named: [UInt32], sync: SyncMode
  ) throws {
    let result = try ProfiledQueues(policy: [option])
    let expected = Mirroring(
      replicas: replicas, syncMode: sync, promoteOnFailure: .always,
      named: named.map { NodeID($0) })
    #expect(result.mirrored.mirroring == expected)
    #expect(result.queues.allSatisfy { !$0.policy.pairs.contains("ha-") })
  }

  @Test func parametersThatTheModeDoesNotTakeAreListed() throws {
    let result = try ProfiledQueues(policy: ["ha-mode=all,ha-params=2"])
    #expect(result.mirrored.mirroring.replicas == 0)
    #expect(result.omitted.filter { !$0.isUnsupportedByQuorum }.map(\.key) == ["ha-params"])
  }

  @Test func eachTypeGetsWhatItSupports() throws {
    let result = try ProfiledQueues(
      policy: ["ha-sync-batch-size=9,queue-mode=lazy,overflow=reject-publish-dlx,delivery-limit=4"],
      arguments: ["max-priority=5,single-active-consumer=true,quorum-initial-group-size=5"])
    #expect(result.classic.policy.pairs == "overflow=reject-publish-dlx queue-mode=lazy")
    #expect(result.mirrored.policy.pairs == "ha-sync-batch-size=9 " + result.classic.policy.pairs)
    #expect(result.quorum.policy.pairs == "delivery-limit=4")
    #expect(
      result.queues.map(\.options.arguments.pairs) == ["x-max-priority=5", "x-max-priority=5", ""])
    #expect(result.queues.map(\.options.singleActiveConsumer) == [true, true, true])
    #expect(result.queues.map(\.groupSize) == [0, 0, 3])
    let unsupported = ["ha-sync-batch-size", "overflow", "queue-mode", "x-max-priority"]
    #expect(result.unsupportedByQuorum == unsupported)
    #expect(Set(result.omitted).count == result.omitted.count)
  }

  @Test(arguments: [
    ("ha-mode", false), ("queue-mode", false), ("queue-master-locator", false), ("max-age", false),
    ("message-ttl", true), ("delivery-limit", true), ("queue-leader-locator", true),
  ])
  func quorumSupport(key: String, isSupported: Bool) {
    #expect(QuorumSupport.supports(policyKey: key) == isSupported)
    if key != "ha-mode" { #expect(QuorumSupport.supports(argument: "x-" + key) == isSupported) }
  }

  @Test(arguments: [
    ("federation-upstream-set=all", ""), ("queue-leader-locator=balanced", ""),
    ("novel=amqp://u:p@h", ""), ("expires=1m", ""), ("expires=1h", "expires=3600000"),
    ("dead-letter-exchange=", ""), ("api-key=abc", ""), ("novel=u:p@h", ""),
    ("dead-letter-exchange=,dead-letter-routing-key=stoat.kill.plain", ""),
    ("dead-letter-exchange=d,dead-letter-strategy=at-least-once", "dead-letter-exchange=d"),
  ])
  func keysThatDefeatTheTestAreListed(option: String, kept: String) throws {
    let result = try ProfiledQueues(policy: [option])
    #expect(result.quorum.policy.pairs == kept)
    #expect(result.omitted.isEmpty == (option == "expires=1h"))
  }

  @Test func atLeastOnceDeadLetteringIsKept() throws {
    let result = try ProfiledQueues(
      policy: ["dead-letter-exchange=d,dead-letter-strategy=at-least-once"],
      arguments: ["overflow=reject-publish"])
    #expect(result.queues.map(\.options.deadLettersSurely) == [false, false, true])
  }

  @Test func aQueueTTLMustOutlastTheLoad() throws {
    #expect(try ProfiledQueues(policy: ["expires=1h"], load: .seconds(7_200)).omitted.count == 1)
  }

  @Test func theWorkloadsOwnSettingsWin() throws {
    let result = try ProfiledQueues(
      policy: ["message-ttl=5,dead-letter-exchange=d,max-length=8,overflow=drop-head"],
      workload: { queues in
        for index in 1...2 {
          queues[index].options = QueueOptions(
            messageTTL: .seconds(1), deadLetters: QueueID(0), deadLettersSurely: true)
        }
      })
    #expect(result.classic == ProfiledQueues.unchanged[0])
    #expect(result.quorum.policy.pairs == "max-length=8")
    #expect(result.omittedKeys == ["dead-letter-exchange", "message-ttl", "overflow"])
  }
}
