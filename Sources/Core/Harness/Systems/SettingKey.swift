/// The settings of a system that Stoat reads back from stored results.
///
/// The raw values are keys of environment.json and results.json, so they never change.
package enum SettingKey: String, Sendable {
  case attachedTo = "attached to"
  case disruptedCluster = "disrupted cluster"
  case metadataStore = "metadata store"
  case upgradedTo = "upgraded to"
  case cutsBetweenNodes = "cuts between nodes"
  case packetDisorder = "disorder of packets between nodes"
  case plantedBugs = "planted bugs"
}

/// Where a RabbitMQ cluster keeps its metadata. The raw value is stored in results.
package enum MetadataStore: String, Sendable {
  /// Erlang's own database, which can split and needs `cluster_partition_handling`.
  case mnesia = "Mnesia"
  /// Raft-based, so partition handling has no effect.
  case khepri = "Khepri"

  /// Reads the value of `Setting(_:remark:)`.
  package init?(stored value: String) {
    self.init(rawValue: String(value.prefix { $0 != ";" }))
  }
}

extension Setting {
  package init(_ key: SettingKey, _ value: String) { self.init(key.rawValue, value) }

  package init(_ store: MetadataStore, remark: String? = nil) {
    self.init(.metadataStore, store.rawValue + (remark.map { "; \($0)" } ?? ""))
  }
}
