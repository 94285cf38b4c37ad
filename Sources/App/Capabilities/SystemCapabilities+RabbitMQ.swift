package import Features
import Harness
import Operations

extension SystemCapabilities {
  /// RabbitMQ nodes that Stoat starts. Releases that are not `isConfirmed` only steer the defaults,
  /// because the nodes' hosts may have others.
  package static func rabbitMQ(
    _ release: BrokerRelease?, upgrade: BrokerRelease? = nil, usesKhepri: Bool = false,
    isConfirmed: Bool = true
  ) -> SystemCapabilities {
    var system = SystemCapabilities(.rabbitMQ)
    system.release = release
    system.upgrade = upgrade
    system.metadataStore = usesKhepri ? .khepri : release?.defaultStore ?? .mnesia
    system.remove(
      .option(.plantedBugs),
      because: Limitation(
        "--plant-bug applies only to the embedded broker", remedy: "add --system embedded"))
    guard let release else { return system }
    let effect: Limitation.Effect = isConfirmed ? .usageError : .unconfirmed
    system.restrict(to: release, effect: effect)
    if !release.has(.experimentalKhepri) {
      let releases = RabbitMQFeature.khepri.releases
      let lack = Limitation(
        "RabbitMQ \(release) has no Khepri",
        remedy: "remove --khepri, or use a version \(releases)",
        effect: isConfirmed ? .unavailable : .unconfirmed)
      system.remove(.option(.khepri), because: lack)
    }
    if !release.has(.traceableReplicas) {
      let lack = Limitation(
        "Stoat cannot trace the replicas of RabbitMQ \(release)",
        remedy: "remove --trace, or use a version \(RabbitMQFeature.traceableReplicas.releases)",
        effect: effect)
      system.remove(.option(.trace), because: lack)
    }
    if case let last = upgrade ?? release, !last.has(.replicaOverviews) {
      let lack = Limitation(
        "RabbitMQ \(last) does not report the files of its replicas",
        remedy: "remove the requirement, or use 3.13 or later", effect: effect)
      system.remove(.replicaFiles, because: lack)
    }
    guard let upgrade else { return system }
    system.restrict(to: upgrade, effect: effect)
    if let obstacle = upgrade.obstacle(toUpgradeFrom: release) {
      system.remove(
        .option(.upgradeTo), because: Limitation("--upgrade-to: \(obstacle)", effect: effect))
    }
    return system
  }

  /// Removes what the table of features denies a release.
  mutating func restrict(to release: BrokerRelease, effect: Limitation.Effect = .usageError) {
    for type in QueueKind.allCases {
      guard let feature = type.feature, !release.has(feature) else { continue }
      let name = type.isLog ? "\(type.displayName)s" : "\(type.displayName) queues"
      var lack = Limitation("RabbitMQ \(release) has no \(name)", effect: effect)
      if let end = feature.releases.end, end <= release {
        let others = release.queueTypes.filter { !$0.isOnRequest }.map(\.displayName)
        lack.reason += ", which were removed in \(end)"
        lack.remedy =
          "use --queue-types \(others.joined(separator: ",")), or a version before \(end)"
      } else {
        lack.remedy = feature.releases.first.map { "use \($0) or later" }
      }
      remove(.queueType(type), because: lack)
    }
    if metadataStore == .khepri {
      let lack = Limitation(
        "RabbitMQ has no mirrored queues with Khepri", remedy: "use --queue-types classic,quorum",
        effect: effect)
      remove(.queueType(.mirrored), because: lack)
    }
    if !release.has(.forcedCheckpoints) {
      let lack = Limitation(
        "RabbitMQ \(release) writes no checkpoint on request", remedy: "use 4.0 or later",
        effect: effect)
      remove(.fault(.checkpoint), because: lack)
    }
    if !release.has(.storms) {
      let lack = Limitation(
        "the storm's hooks do not match RabbitMQ \(release)",
        remedy: "use a version \(RabbitMQFeature.storms.releases)", effect: effect)
      remove(.fault(.storm), because: lack)
    }
    if !release.has(.negativeLimits) {
      let lack = Limitation(
        "turns the limit off only in versions \(RabbitMQFeature.negativeLimits.releases); "
          + "\(release) would drop every message at its first requeue",
        remedy: "remove the setting", effect: effect)
      remove(.negativeLimits, because: lack)
    }
  }

  /// The same system, once its nodes have reported their release.
  package func confirming(_ release: BrokerRelease) -> SystemCapabilities {
    var system = self
    system.release = release
    system.restrict(to: release)
    return system
  }
}
