import Harness

/// What a release of RabbitMQ has and no node can be asked: because none runs yet, or because it is
/// about the next version. One row of a table by numbers of versions.
///
/// All else is asked: files for the kinds of queue (`RabbitMQInstallation.kinds`), and nodes for
/// their metadata, partitions, leaders, members and counts. What a version does with messages that
/// are given back is in `RequeuePolicy`, for those who judge histories and know no systems.
///
/// Sources: RabbitMQ's release notes, and the table of upgrades in its documentation.
package struct RabbitMQFeatures: Hashable, Sendable {
  /// The first release to which the row applies.
  let since: [Int]
  /// Whether classic queues can be mirrored.
  var hasMirrors = false
  /// What can keep the metadata; first what a new cluster has by itself.
  let stores: [MetadataStore]
  /// How often a quorum queue delivers a message again if nothing else was asked for; nil for ever.
  var redeliveries: Int?
  /// The earliest release whose data it takes over; nil if no limit is known.
  var earliestData: [Int]?

  /// By release. From 3.8 to 3.10 the documentation goes by way of 3.9; it was tried without. What
  /// 3.13 has of Khepri was an experiment, whose data no other release reads.
  static let table = [
    Self(since: [3, 8], hasMirrors: true, stores: [.mnesia]),
    Self(since: [3, 11], hasMirrors: true, stores: [.mnesia], earliestData: [3, 10]),
    Self(since: [3, 12], hasMirrors: true, stores: [.mnesia], earliestData: [3, 11]),
    Self(since: [3, 13], hasMirrors: true, stores: [.mnesia], earliestData: [3, 12]),
    Self(since: [4, 0], stores: [.mnesia, .khepri], redeliveries: 20, earliestData: [3, 13]),
    Self(since: [4, 2], stores: [.khepri, .mnesia], redeliveries: 20, earliestData: [3, 13]),
    Self(since: [4, 3], stores: [.khepri], redeliveries: 20, earliestData: [4, 2]),
  ]

  /// The row of a release; the first for those before it.
  static func row(of release: [Int]) -> RabbitMQFeatures {
    table.last { !release.lexicographicallyPrecedes($0.since) } ?? table[0]
  }

  /// The release that has removed mirrored queues.
  package static let endOfMirrors = first { !$0.hasMirrors }

  /// The first release that can keep its metadata in Khepri.
  static let firstWithKhepri = first { $0.stores.contains(.khepri) }

  private static func first(where condition: (RabbitMQFeatures) -> Bool) -> String {
    table.first(where: condition).map { name(of: $0.since) } ?? "no release"
  }

  /// `4.2` for its numbers.
  private static func name(of release: [Int]) -> String {
    release.map { "\($0)" }.joined(separator: ".")
  }

  /// By way of which releases RabbitMQ lets data of `earlier` come to `release`, in order; empty if
  /// nothing is known against one step.
  package static func stops(from earlier: [Int], to release: [Int]) -> [String] {
    var stops: [[Int]] = []
    // Every stop is before the last one.
    while let stop = row(of: stops.last ?? release).earliestData,
      earlier.lexicographicallyPrecedes(stop)
    { stops.append(stop) }
    return stops.reversed().map { name(of: $0) }
  }

  /// For people: `metadata in Khepri, partition handling without effect, …`.
  package var summary: String {
    var parts = ["metadata in " + stores.map(\.rawValue).joined(separator: " or ")]
    if stores.first == .khepri { parts.append("partition handling without effect") }
    if let redeliveries {
      parts.append("at most \(redeliveries) redeliveries by a quorum queue")
    }
    return parts.joined(separator: ", ")
  }
}

extension RabbitMQInstallation {
  /// The numbers of the version.
  package var release: [Int] { version.split(separator: ".").map { Int($0) ?? 0 } }

  /// What this release has.
  package var features: RabbitMQFeatures { .row(of: release) }

  /// Whether a new cluster keeps its metadata in Khepri.
  package var defaultsToKhepri: Bool { features.stores.first == .khepri }
}
