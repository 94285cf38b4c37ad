package import Operations

// What follows from the table of `RabbitMQFeature`.
extension BrokerRelease {
  package func has(_ feature: RabbitMQFeature) -> Bool { feature.releases.contains(self) }

  package var queueTypes: [QueueKind] {
    QueueKind.allCases.filter { $0.feature.map(has) ?? true }
  }

  /// The store of a new cluster.
  package var defaultStore: MetadataStore { has(.khepriByDefault) ? .khepri : .mnesia }

  /// How often a quorum queue redelivers a message unless it has its own limit; nil for no limit.
  package var defaultDeliveryLimit: Int? { has(.defaultDeliveryLimit) ? 20 : nil }

  /// The versions through which a rolling upgrade from `earlier` must pass, in order. Each is a
  /// series, or the earliest release of its series that will do.
  package func upgradeStops(from earlier: BrokerRelease) -> [BrokerRelease] {
    stops(from: earlier, in: RabbitMQFeature.earliestPeers)
  }

  private func stops(from earlier: BrokerRelease, in table: RabbitMQFeature.UpgradeTable)
    -> [BrokerRelease]
  {
    let row = table.last { $0.series <= self }
    guard let stop = row?.earliest, earlier < stop else { return [] }
    return stop.stops(from: earlier, in: table) + [stop]
  }

  /// Why nodes of this release cannot start on the data of `earlier`; nil if nothing is known
  /// against it.
  ///
  /// RabbitMQ refuses a downgrade, and 4.0 does not boot on data from before 3.13. That only 4.2
  /// can be upgraded to 4.3 is in the notes for 4.3.0, and no node checks it.
  package func obstacle(toUpgradeFrom earlier: BrokerRelease) -> String? {
    guard earlier < self else { return "RabbitMQ \(self) is not newer than \(earlier)" }
    if stops(from: earlier, in: RabbitMQFeature.earliestData).isEmpty { return nil }
    let path = ([earlier] + upgradeStops(from: earlier) + [self]).map(\.description).joined(
      separator: " -> ")
    return "RabbitMQ allows no upgrade from \(earlier) to \(self) in one step, only \(path)"
  }

  /// Such as `metadata in Khepri, partition handling without effect`.
  package var featureSummary: String {
    var stores = [defaultStore]
    if has(.mnesia), has(.khepri) { stores.append(defaultStore == .khepri ? .mnesia : .khepri) }
    var parts = ["metadata in " + stores.map(\.rawValue).joined(separator: " or ")]
    if defaultStore == .khepri { parts.append("partition handling without effect") }
    if let limit = defaultDeliveryLimit {
      parts.append("at most \(limit) redeliveries by a quorum queue")
    }
    return parts.joined(separator: ", ")
  }
}
