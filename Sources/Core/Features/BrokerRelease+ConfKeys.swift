extension BrokerRelease {
  /// The keys of rabbitmq.conf that an earlier release accepted and this one does not. A node with
  /// such a key does not boot. A segment that starts with `$` matches any segment.
  package var removedConfKeys: [String] {
    Self.missingConfKeys.filter { $0.releases.contains(latestPatch) }.flatMap(\.keys)
  }

  /// From the mappings, aliases and partials in deps/*/priv/schema of every release from 3.10.0 to
  /// 4.3.5. A range ends if its keys were backported to the previous series.
  private static let missingConfKeys: [(releases: ReleaseRange, keys: [String])] = [
    (.from([3, 11, 10]), ["auth_oauth2.preferred_username_claims"]),
    (
      .from([3, 12]),
      [
        "management.enable_uaa", "management.uaa_client_id", "management.uaa_client_secret",
        "management.uaa_location",
      ]
    ),
    (
      .from([4, 0]),
      [
        "amqp1_0.convert_amqp091_headers_to_app_props",
        "amqp1_0.convert_app_props_to_amqp091_headers", "amqp1_0.default_user",
        "amqp1_0.default_vhost", "amqp1_0.protocol_strict_mode",
        "cluster_formation.randomized_startup_delay_range.max",
        "cluster_formation.randomized_startup_delay_range.min", "mqtt.default_pass",
        "mqtt.default_user",
      ]
    ),
    (
      .from([4, 1]),
      [
        "cluster_formation.etcd.ssl_options.dh", "cluster_formation.etcd.ssl_options.dhfile",
        "cluster_formation.etcd.ssl_options.fail_if_no_peer_cert",
      ]
    ),
    (
      .from([4, 2]),
      [
        "auth_http.ssl_options.cacerts.$name", "auth_ldap.ssl_options.cacerts.$name",
        "cluster_formation.consul.ssl_options.cacerts.$name",
        "cluster_formation.etcd.ssl_options.cacerts.$name", "definitions.tls.cacerts.$name",
        "federation.shutdown.link_batch_size", "federation.shutdown.throttle_delay",
        "federation.shutdown.timeout", "log.syslog.ssl_options.cacerts.$name",
        "management.listener.ssl_opts.cacerts.$name", "ssl_options.cacerts.$name",
        "trust_store.ssl_options.cacerts.$name",
      ]
    ),
    (.from([3, 11], before: [3, 11, 5]), ["raft.adaptive_failure_detector.poll_interval"]),
    (.from([3, 11], before: [3, 11, 6]), ["management.oauth_initiated_logon_type"]),
    (
      .from([3, 11], before: [3, 11, 9]),
      ["management.restrictions.operator_policy_changes.disabled"]
    ),
    (
      .from([3, 11], before: [3, 11, 10]),
      ["auth_oauth2.preferred_username_claims.$preferred_username_claims"]
    ),
    (.from([3, 12], before: [3, 12, 2]), ["prometheus.authentication.enabled"]),
    (
      .from([3, 12], before: [3, 12, 4]),
      ["management.restrictions.quorum_queue_replica_operations.disabled"]
    ),
    (
      .from([3, 12], before: [3, 12, 7]),
      [
        "default_policies.operator.$id.classic_queues.queue_version",
        "management.http.max_body_size",
      ]
    ),
    (.from([3, 13], before: [3, 13, 1]), ["consumer_max_per_channel"]),
    (.from([3, 13], before: [3, 13, 3]), ["default_queue_type"]),
    (.from([4, 2], before: [4, 2, 2]), ["stream.replication.address_family"]),
    (
      .from([4, 2], before: [4, 2, 3]),
      [
        "federation.exchanges.connection_close_timeout",
        "federation.queues.connection_close_timeout", "mqtt.disconnect_on_unauthorized",
      ]
    ),
    (
      .from([4, 3], before: [4, 3, 1]),
      [
        "auth_http.ssl_options.ciphers.$cipher", "auth_ldap.ssl_options.ciphers.$cipher",
        "management.ssl.max_connections", "management.tcp.max_connections",
        "max_channels_per_connection", "max_connections", "mqtt.max_connections",
        "prometheus.ssl.max_connections", "prometheus.tcp.max_connections",
        "stream.max_connections", "trust_store.ssl_options.ciphers.$cipher",
      ]
    ),
    (
      .from([4, 3], before: [4, 3, 3]),
      [
        "auth_oauth2.require_exp", "auth_oauth2.resource_servers.$name.require_exp",
        "auth_oauth2.resource_servers.$name.verify_aud", "management.headers.referrer_policy",
        "stream.max_super_stream_partitions", "web_mqtt.hsts.policy", "web_stomp.hsts.policy",
      ]
    ),
  ]
}
