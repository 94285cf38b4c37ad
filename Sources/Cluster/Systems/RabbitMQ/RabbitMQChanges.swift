import Harness
import SystemControl

extension RabbitMQConfiguration {
  /// What Stoat sets that neither the user's files nor RabbitMQ's defaults do.
  var changes: [SetupChange] {
    let given = plan.configuration
    let hasWatermark = given.settings.contains { $0.key.hasPrefix("vm_memory_high_watermark.") }
    let memory = hasWatermark ? "" : " and a memory high watermark of 1 GB"
    var changes = [SetupChange(.resources, "gave each node one scheduler" + memory)]
    if deadLetterTimeoutSeconds != 180,
      !given.advanced.contains(where: { $0.key == Self.deadLetterKey })
    {
      changes.append(
        SetupChange(
          .deadLetterRetry,
          "retried unconfirmed dead letters after \(deadLetterTimeoutSeconds) s, not 180 s"))
    }
    if tracesReplicas {
      changes.append(
        SetupChange(
          .tracing, "traced the replicas of quorum queues, and shortened huge log entries"))
    }
    return changes
  }
}

extension RabbitMQSystem {
  /// `installed` is the package of the distribution that the server belongs to.
  func changes(installed: String?) -> [SetupChange] {
    let later = hosts[0].next.map { $0.changes(under: configuration.adapted(to: $0, options)) }
    return configuration.changes
      + hosts[0].installation.changes(under: configuration, installed: installed) + (later ?? [])
  }
}

extension RabbitMQInstallation {
  /// How it differs from an official release on a supported Erlang. `installed` is the package of
  /// the distribution that the server belongs to.
  func changes(under configuration: RabbitMQConfiguration, installed: String? = nil)
    -> [SetupChange]
  {
    var changes: [SetupChange] = []
    if case .unsupported(let reason) = erlangCompatibility {
      changes.append(SetupChange(.erlang, "used unsupported Erlang \(erlangVersion) (\(reason))"))
    }
    if isNamedAfterGitTag {
      changes.append(
        SetupChange(.distribution, "treated the source build \(version) as \(release)"))
    }
    // `stoat rabbitmq install` also records the packages of conda-forge, which has no erlang-base.
    let isFromDebian = packages.contains { $0.hasPrefix("erlang-base ") }
    let unpacked = isFromDebian ? packages.first { $0.hasPrefix("rabbitmq-server ") } : nil
    guard let package = unpacked ?? installed else { return changes }
    let transient =
      configuration.deniesTransientQueues
      ? "set to deny transient non-exclusive queues like an official release"
      : "patched to permit transient non-exclusive queues"
    let patches = version == "4.3.6" && isFromDebian ? transient : "which may be patched"
    return changes + [SetupChange(.distribution, "used the package \(package), \(patches)")]
  }
}
