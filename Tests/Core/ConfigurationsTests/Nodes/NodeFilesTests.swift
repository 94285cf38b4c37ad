import Configurations
import Environment
import Harness
import TestNeeds
import Testing
import YAMLDocuments

@Suite struct NodeFilesTests {
  @Test(arguments: [
    "log.file.level=debug", "log.connection.level=error", "raft.wal_max_size_bytes=64000000",
    "vm_memory_high_watermark.relative=0.6", "vm_memory_high_watermark.absolute=1.5GB",
    "tcp_listen_options.backlog=128", "vhost_restart_strategy=stop_node", "stream.read_ahead=true",
    "deprecated_features.permit.queue_master_locator=true", "default_queue_type=quorum",
    "management_agent.disable_metrics_collector=true", "hartbeat=30", "log.file.levle=info",
    "consumer_timeout=30 minutes",
  ])
  func keeps(line: String) throws {
    let files = try NodeFiles.reading(line, plugins: ["rabbitmq_prometheus"])
    #expect(files.keptLines == [line])
    try files.configuration.checkSafety()
  }

  @Test(arguments: [
    "listeners.tcp.default=5672", "proxy_protocol=true", "tcp_listen_options.port=1",
    "raft.data_dir=data", "ssl_options.verify=verify_peer", "auth_backends.1=ldap",
    "default_user=app", "default_pasword=abc", "default_vhost=app", "loopback_users=none",
    "cluster_formation.k8s.host=api", "cluster_name=prod", "load_definitions=all", "log.file=false",
    "log.console.level=debug", "log.file.formatter=json", "log.syslog=true", "log.file.level=none",
    "queue_master_locator=min-masters", "disk_free_limit.relative=2.0", "aws.region=north",
    "prometheus.tcp.compress=true", "mqtt.prefetch=10", "a=amqp://u:p@h", "a=10.0.0.1", "a=h:1",
    "a=mq.example", "a=rabbit@h", "a=/var/a", "a=encrypted:abc", "a=x9Kq2mZ7pL4w", "a=b\rc",
  ])
  func leavesOut(line: String) throws {
    let parts = try #require(line.cut(atFirst: "="))
    let files = try NodeFiles.reading(line, plugins: ["rabbitmq_prometheus"])
    #expect(files.keptLines.isEmpty)
    #expect(files.omittedKeys == [parts.before])
    var edited = files.configuration
    edited.settings = [ConfSetting(parts.before, parts.after)]
    #expect(throws: DocumentError.self) { try edited.checkSafety() }
  }

  @Test(arguments: [
    ("rabbit", "cluster_nodes", "{[],disc}"), ("rabbit", "config_entry_decoder", "[]"),
    ("rabbit", "tcp_listen_options", "[{ip,any}]"), ("rabbit", "a", "{10,0,0,1}"),
    ("rabbit", "a", "{m,f,[]}"), ("rabbit", "a", "[{b,#{password => 1}}]"),
    ("rabbit", "a", "<<\"text\">>"), ("rabbit", "a", "'rabbit@h'"), ("rabbit", "a", "fun m:f/1"),
    ("rabbit", "a", "<<1,2:8>>"), ("rabbit", "log", "[{file,[{level,none}]}]"),
    ("ra", "wal_data_dir", "none"), ("kernel", "sync_nodes_mandatory", "[]"),
    ("rabbitmq_shovel", "a", "1"), ("rabbitmq_mqtt", "prefetch", "1"), ("os_mon", "a", "1"),
  ])
  func leavesOutTerm(application: String, key: String, term: String) throws {
    let files = try NodeFiles.reading(advanced: "[{\(application), [{\(key), \(term)}]}].")
    #expect(files.keptTerms.isEmpty)
    #expect(files.omittedKeys == ["\(application).\(key)"])
    var edited = BrokerConfiguration()
    edited.advanced = [AdvancedSetting(application: application, key: key, term: term)]
    #expect(throws: DocumentError.self) { try edited.checkSafety() }
  }

  @Test func keepsOnlyTheLevelsOfTheLog() throws {
    let files = try NodeFiles.reading(
      advanced: "[{rabbit, [{log, [{file, [{file, \"a\"}, {level, debug}]}, {syslog, []}]}]}].")
    #expect(files.keptTerms == ["rabbit.log=[{file,[{level,debug}]}]"])
    #expect(files.omittedKeys.count == 1)
    try files.configuration.checkSafety()
  }

  @Test func advancedConfigOverridesClusterSettings() throws {
    let conf = """
      cluster_partition_handling = autoheal
      net_ticktime = 20
      quorum_queue.initial_cluster_size = 5
      default_policies.operator.a.queue_pattern = ^a/.*
      """
    let plain = try NodeFiles.reading(conf)
    #expect(plain.partitionHandling == .autoheal)
    #expect(plain.netTick == .seconds(20))
    #expect(plain.groupSize == 3)
    #expect(plain.defaultOperatorPolicies.map(\.value) == ["^a/.*"])
    #expect(plain.configuration.isEmpty)
    let both = try NodeFiles.reading(
      conf,
      advanced: """
        [{kernel, [{net_ticktime, 7}]},
         {rabbit, [{quorum_cluster_size, 1}, {cluster_partition_handling, ignore}]}].
        """)
    #expect(both.partitionHandling == .ignore)
    #expect(both.netTick == .seconds(7))
    #expect(both.groupSize == 1)
  }

  @Test(arguments: [
    """
    cluster_partition_handling = pause_if_all_down
    cluster_partition_handling.pause_if_all_down.recover = autoheal
    cluster_partition_handling.pause_if_all_down.nodes.east = rabbit@a
    cluster_partition_handling.pause_if_all_down.nodes.west = rabbit@b
    """,
    "[{rabbit, [{cluster_partition_handling, {pause_if_all_down, [r@a, 'r@b.c'], autoheal}}]}].",
  ])
  func mapsListedNodesToTestNodes(text: String) throws {
    let files = try NodeFiles.reading(text)
    let expected = ["nodes.1=n1", "nodes.2=n2", "recover=autoheal"]
    #expect(files.partitionHandling == .pauseIfAllDown)
    let prefix = "cluster_partition_handling.pause_if_all_down."
    #expect(files.keptLines == expected.map { prefix + $0 })
    try files.configuration.checkSafety()
  }

  @Test(arguments: [
    ["rabbitmq_top, rabbitmq_shovel", "rabbitmq_mqtt", "rabbitmq_top"],
    ["% enabled\n[rabbitmq_shovel,\n 'rabbitmq_mqtt', rabbitmq_top].\n"],
  ])
  func selectsPlugins(values: [String]) throws {
    let files = try NodeFiles.reading(plugins: values)
    #expect(files.configuration.plugins == ["rabbitmq_mqtt", "rabbitmq_top"])
    #expect(files.omittedKeys == ["rabbitmq_shovel"])
  }

  @Test(arguments: ["a].", "[1].", "etc/enabled_plugins", "Top"])
  func refusesInvalidPluginNames(value: String) {
    #expect(throws: DocumentError.self) { try NodeFiles.reading(plugins: [value]) }
  }

  @Test func refusesEditedPlans() {
    var edited = [BrokerConfiguration](repeating: BrokerConfiguration(), count: 8)
    edited[0].settings = [ConfSetting("heartbeat", "1\ncluster_name = a")]
    edited[1].settings = [ConfSetting("a = 1\nb", "1")]
    edited[2].settings = [ConfSetting("heartbeat", "$(default_pass)")]
    edited[3].settings = [ConfSetting("net_ticktime", "1")]
    edited[4].settings = [
      ConfSetting("cluster_partition_handling.pause_if_all_down.nodes.1", "rabbit@a")
    ]
    edited[5].advanced = [AdvancedSetting(application: "rabbit", key: "a", term: "1},{b,2")]
    edited[6].advanced = [AdvancedSetting(application: "rabbit", key: "a", term: "1 %")]
    edited[7].plugins = ["rabbitmq_federation"]
    for configuration in edited {
      #expect(throws: DocumentError.self) { try configuration.checkSafety() }
    }
  }

  /// A file with one changed byte is refused at a line or gives a safe result, and neither shows
  /// the password or the host.
  @Test(
    .needs(.time),
    arguments: [
      "heartbeat = 30 # c\nssl_options.password = 's3cr3t/pw'\nx.url = amqp://prod-host:1\n",
      """
      [{rabbit, [{a, #{b => {16#f, 0.5, $c}}}, {default_pass, <<"s3cr3t/pw">>}]}, % c
       {rabbitmq_shovel, [{uris, ["amqp://prod-host:1", 'r@prod-host']}]}].
      """,
    ])
  func mutationsLeakNothing(text: String) throws {
    var generator = SeededGenerator(seed: 35)
    let alphabet = Array("\n\r #%'\"\\$(){}[]<>,.=-a0".utf8)
    var accepted = 0
    for _ in 0..<400 {
      var bytes = Array(text.utf8)
      let place = Int.random(in: bytes.indices, using: &generator)
      bytes[place] = alphabet[Int.random(in: alphabet.indices, using: &generator)]
      let mutated = String(decoding: bytes, as: UTF8.self)
      var shown = ""
      do throws(DocumentError) {
        let configuration = try NodeFiles.reading(mutated).configuration
        try configuration.checkSafety()
        shown = "\(configuration)"
        accepted += 1
      } catch {
        #expect(error.line != nil, "\(mutated)")
        shown = error.description
      }
      #expect(!shown.contains("s3cr3t") && !shown.contains("prod-host"), "\(mutated)")
    }
    #expect((1..<400).contains(accepted))
  }
}
