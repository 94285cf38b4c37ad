import Environment
import Harness
import Operations
import SystemControl
import TestNeeds
import Testing

@testable import Systems

/// The files, expressions and messages for a user's configuration, without a node.
@Suite(.needs(.processes)) struct UserConfigurationTests {
  private func files(_ given: BrokerConfiguration) -> [String] {
    var plan = ClusterPlan(
      nodes: 3, partitionHandling: .ignore, netTick: .seconds(5), bootDeadline: .seconds(60))
    plan.configuration = given
    let configuration = RabbitMQConfiguration(
      layout: RabbitMQLayout(NodeLayout(octet: 7, nodeCount: 3, directory: "/run")), plan: plan,
      secrets: .hidden)
    return configuration.files(of: NodeID(2)).map { $0.text }
  }

  @Test func settingsReplaceTheDefaultLimitsAndNameErlangNodes() {
    var given = BrokerConfiguration()
    given.settings = [
      ConfSetting("cluster_partition_handling.pause_if_all_down.nodes.1", "n3"),
      ConfSetting("vm_memory_high_watermark.relative", "0.6"),
    ]
    let expected = [
      "disk_free_limit.absolute = 50MB",
      "cluster_partition_handling.pause_if_all_down.nodes.1 = r3@n3",
      "vm_memory_high_watermark.relative = 0.6",
    ]
    let text = files(given)[0]
    #expect(Array(text.textLines.suffix(3)) == expected)
    #expect(!text.contains("vm_memory_high_watermark.absolute"))
  }

  @Test func advancedConfigHasEachApplicationAndKeyOnce() {
    let timeout = "dead_letter_worker_publisher_confirm_timeout"
    var given = BrokerConfiguration()
    given.plugins = ["rabbitmq_top"]
    given.advanced = [
      AdvancedSetting(application: "ra", key: "it's", term: "1"),
      AdvancedSetting(application: "rabbit", key: timeout, term: "7"),
      AdvancedSetting(application: "rabbitmq_management", key: "rates_mode", term: "none"),
    ]
    let texts = files(given)
    let advanced = texts[1].filter { !$0.isWhitespace }
    for part in ["{rabbit,", "{rabbitmq_management,", timeout] {
      #expect(advanced.ranges(of: part).count == 1, "\(part)")
    }
    for part in [
      "{\(timeout),7}", #"{'ra',[{'it\'s',1}]}"#, "{rabbitmq_mqtt,[{tcp_listeners,[]}]}",
      #"{rates_mode,none},{tcp_config,[{ip,"127.0.0.1"},{port,12461}]}"#,
    ] {
      #expect(advanced.contains(part), "\(part)")
    }
    #expect(texts[3] == "[rabbitmq_top].\n")
  }

  @Test(arguments: 1...9) func pluginPortsCollideWithNoOther(nodes: Int) {
    let site = NodeLayout.Site(address: "127.0.0.1", directory: "/run")
    let layout = NodeLayout(
      octet: 7, nodeCount: nodes, directory: "/run", sites: Array(repeating: site, count: nodes))
    let plugins = layout.nodes.flatMap { layout.pluginPorts(of: $0) }
    let ports = layout.ports + plugins
    #expect(Set(ports).count == ports.count)
    #expect(plugins.allSatisfy { $0 < layout.claim.port })
  }

  @Test func policyTextCannotBecomeCode() {
    let policy: QueueSettings = ["a": .list([.string("\">"), .integer(-1), .bool(true)])]
    #expect(PolicyCommand.term(policy) == "[{<<97>>,[<<34,62>>,-1,true]}]")
  }

  @Test func nodesThatDifferAreNamed() throws {
    var given = BrokerConfiguration()
    given.settings = [ConfSetting("heartbeat", "7")]
    let settings = try EffectiveNodeSettings(configuration: given).settings([
      (node: NodeID(1), lines: ["=7", "=%22a%25"]), (node: NodeID(2), lines: ["=9", "=%22a%25"]),
    ])
    let expected = [
      Setting("effective heartbeat", "nodes differ: n1: 7 | n2: 9"),
      Setting("effective plugins", "\"a%"),
    ]
    #expect(settings == expected)
  }

  @Test(
    arguments: [
      (["=policy max-length=5", "=policy queue-mode=lazy"], []),
      (["=policy max-length=9"], ["max-length is 9 instead of 5"]),
      (["=argument x-max-length=5"], ["max-length is not set instead of 5"]),
      (["=policy ha-mode=all", "=policy max-length=5"], ["ha-mode is all instead of not set"]),
    ] as [([String], [String])])
  func aPolicyIsComparedWithThePlan(lines: [String], differences: [String]) throws {
    let queue = try #require(EffectiveQueue.queues(in: ["=queue"] + lines).first)
    let found = queue.differences(
      policy: ["max-length": .integer(9)], operatorPolicy: ["max-length": .integer(5)])
    #expect(found == differences)
  }

  @Test func aRejectedKeyIsNamedAndASuggestedOneIsNot() {
    let logged = [
      "Did you mean one of these?", "  heartbeat", "  - unknown variable: hartbeat", "",
      "BOOT FAILED", "Error during startup: {error,failed_to_prepare_configuration}",
    ]
    let failure = BootFailure(
      output: logged.map { "2026-01-01 00:00:00.1+00:00 [error] <0.1.0> \($0)\n" }.joined())
    var given = BrokerConfiguration()
    given.settings = [
      ConfSetting("hartbeat", "5", origin: SettingOrigin("my.conf:2")),
      ConfSetting("heartbeat", "5"),
    ]
    #expect(failure.isAboutFiles)
    #expect(failure.reason.hasSuffix("unknown variable: hartbeat"))
    #expect(failure.culprits(in: given) == ["hartbeat (my.conf:2)"])
  }

  @Test(arguments: [("{aborted,no_exists}", false), ("{badarg,heartbeat}", true)])
  func onlyAFailureThatNamesASettingIsNotRetried(error: String, isBlamed: Bool) {
    var given = BrokerConfiguration()
    given.settings = [ConfSetting("heartbeat", "5")]
    #expect(BootFailure(output: "BOOT FAILED\n\(error)\n").blames(given) == isBlamed)
  }

  @Test func errorsOfEarlierBootsAreNotTheReason() {
    let prefix = "2026-01-01 00:00:00.1+00:00 [error] <0.1.0>"
    let output = """
      \(prefix) an old error
        Starting broker... completed with 0 plugins.
      \(prefix) a removed setting
      \(prefix) BOOT FAILED
      Error during startup: {error,failed_to_prepare_configuration}
      """
    #expect(BootFailure(output: output).reason == "a removed setting")
  }

  @Test(arguments: [("badarg", false), ("eaddrinuse", true)])
  func aLaterFailureGivesTheErrorAfterTheBanner(error: String, isTransient: Bool) {
    let failure = BootFailure(
      output: "Starting\nBOOT FAILED\n====\n{error,\n   \(error)}\n\nKernel pid terminated\n")
    #expect(failure.reason == "{error, \(error)}")
    #expect(failure.isTransient == isTransient)
  }
}
