/// Where a RabbitMQ cluster keeps its metadata. The raw value is stored in results.
package enum MetadataStore: String, Sendable {
  /// Erlang's own database, which can split and needs `cluster_partition_handling`.
  case mnesia = "Mnesia"
  /// Raft-based, so partition handling has no effect.
  case khepri = "Khepri"

  /// Reads a stored setting, in which a remark may follow the name.
  package init?(stored value: String) {
    self.init(rawValue: String(value.prefix { $0 != ";" }))
  }
}
