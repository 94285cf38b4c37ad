import Configurations
import Environment
import Execution
import Features
import Hosts
import Installation
import Planning
import Procedures
import Program
import Requests
import Systems

/// The versions of RabbitMQ that a migration passes through, and their installations.
struct RehearsalVersions {
  let source: BrokerRelease
  let target: BrokerRelease
  /// Those between them that an upgrade in place must not skip.
  private(set) var stops: [BrokerRelease] = []
  let sourceSystem: ResolvedSystem
  let targetSystem: ResolvedSystem
  /// That of the source; nil for a dry run.
  private(set) var installation: RabbitMQInstallation?
  /// Empty for a dry run.
  private(set) var upgrades: [RabbitMQInstallation] = []

  init(
    _ input: RehearsalInput, route: Procedure.Route, files: InstallationFiles, isDryRun: Bool,
    notices: Notices
  ) async throws {
    let named = try Self.release(input.rabbitmq, of: "--rabbitmq")
    let wanted = try Self.release(input.targetVersion, of: "--target-version")
    let inventory = try files.inventory(named: nil, fallback: named, target: wanted)
    let exported = inventory.flatMap { BrokerRelease($0.survey.version) } ?? .assumed
    try ExportRequirements.check(exported, for: route)
    if let inventory { try ExportRequirements.checkLinks(of: inventory) }
    if let named, named.series != exported.series {
      throw CommandFailure.usage(
        "the export is from RabbitMQ \(exported), but --rabbitmq is \(named); rehearse on the "
          + "version that you run")
    }
    (source, sourceSystem) = try await Self.find(named ?? exported, notices: notices)
    (target, targetSystem) = try await Self.find(wanted ?? source, notices: notices)
    guard source <= target || target.matches(source) else {
      throw CommandFailure.usage("--target-version \(target) is older than \(source)")
    }
    var systems = [targetSystem]
    for stop in route == .inPlace ? target.upgradeStops(from: source) : [] {
      let (release, system) = try await Self.find(atLeast: stop, notices: notices)
      stops.append(release)
      systems.append(system)
    }
    let missing = ([sourceSystem] + systems).compactMap(\.missingBroker)
    if isDryRun {
      notices.warn(missing.map(\.message).uniqued())
      return
    }
    if let first = missing.first { throw first }
    for system in [sourceSystem] + systems {
      let home = try system.spec.version.map(UnpackedRabbitMQ.home)
      upgrades.append(try await RabbitMQInstallation.find(home: home, on: LocalHost()))
    }
    installation = upgrades.removeFirst()
  }

  private static func release(_ text: String?, of option: String) throws -> BrokerRelease? {
    guard let text else { return nil }
    guard let release = BrokerRelease(text) else {
      throw CommandFailure.usage("\(option) takes a version such as 4.2.5")
    }
    return release
  }

  /// The newest installed version of the stop's series, unless that is older than the stop.
  private static func find(atLeast stop: BrokerRelease, notices: Notices) async throws -> (
    BrokerRelease, ResolvedSystem
  ) {
    let (release, system) = try await find(stop.series, notices: notices)
    if release >= stop { return (release, system) }
    if system.missingBroker != nil { return (stop, system) }
    return try await find(stop, notices: notices)
  }

  /// The installed version that matches, which may be the distribution's package.
  private static func find(_ release: BrokerRelease, notices: Notices) async throws -> (
    BrokerRelease, ResolvedSystem
  ) {
    var input = SystemInput()
    if !UnpackedRabbitMQ.has(release.description) {
      let packaged = try await input.spec(isDryRun: true, notices: notices).resolved()
      if let own = packaged.version.flatMap(BrokerRelease.init(_:)), own.matches(release) {
        return (own, packaged)
      }
    }
    input.rabbitmq = release.description
    let system = try await input.spec(isDryRun: true, notices: notices).resolved()
    return (system.version.flatMap(BrokerRelease.init(_:)) ?? release, system)
  }
}
