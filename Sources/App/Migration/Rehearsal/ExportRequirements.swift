import Configurations
import Features
import Procedures
import Program

/// Refuses the exports for which no working procedure can be derived.
enum ExportRequirements {
  /// The script needs feature flags on the old cluster.
  private static let minRelease: BrokerRelease = [3, 8]
  /// In place, it also declares quorum queues there, with functions and arguments of this series.
  private static let minReleaseInPlace: BrokerRelease = [3, 10]

  static func check(_ release: BrokerRelease, for route: Procedure.Route) throws {
    if release < minRelease {
      throw CommandFailure.usage(
        "the export is from RabbitMQ \(release), but the route blue-green needs \(minRelease) or "
          + "later, and in-place \(minReleaseInPlace) or later; upgrade first, and export again")
    }
    if route == .inPlace, release < minReleaseInPlace {
      throw CommandFailure.usage(
        "the export is from RabbitMQ \(release), but the route in-place needs "
          + "\(minReleaseInPlace) or later; use --route blue-green, or upgrade first")
    }
  }

  /// Without its URIs, it is unknown which queues a link uses, and it cannot be recreated.
  static func checkLinks(of inventory: QueueInventory) throws {
    let links = inventory.linksWithSecretURIs
    if links.isEmpty { return }
    throw CommandFailure.usage(
      "--definitions: a migration needs the URIs of shovels and federation upstreams "
        + "(\(links.abridged)), which the Topology Operator keeps in Secrets; pass the output of "
        + "rabbitmqctl export_definitions")
  }
}
