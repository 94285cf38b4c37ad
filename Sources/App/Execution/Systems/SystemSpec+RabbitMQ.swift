import Installation
import Planning
import Program
import Environment
import Harness
import Hosts
import Operations
import RemoteHosts
package import Systems

extension SystemSpec {
  /// Finds the RabbitMQ of this machine or of each host, and says how to make a cluster of it.
  func rabbitMQ(
    _ chosen: ClusterOptions, on hosts: ReachedHosts?, for plan: TestPlan?
  ) async throws -> SystemFactory {
    guard plantedBugs.isEmpty else {
      throw CommandFailure.usage(
        "--plant-bug applies only to the embedded broker: add --system embedded")
    }
    let installation =
      hosts == nil ? try await RabbitMQInstallation.local(home: resolvedHome()) : nil
    let next =
      if hosts == nil, let upgradeTo {
        try await RabbitMQInstallation.local(home: Self.home(ofUpgrade: upgradeTo))
      } else { RabbitMQInstallation?.none }
    let places = if let hosts { try await installations(on: hosts) } else { [RabbitMQHost]() }
    if let plan, let found = installation ?? places.first?.installation {
      try found.checkQueueTypes(of: plan)
      if let next = next ?? places.first?.next {
        if let refusal = next.refusal(ofDataFrom: found) {
          throw CommandFailure.usage("--upgrade-to: \(refusal)")
        }
        try next.checkQueueTypes(of: plan)
      }
    }
    try installation?.checkErlang()
    try next?.checkErlang()
    for host in places {
      try host.installation.checkErlang(on: host.place.host.name)
      try host.next?.checkErlang(on: host.place.host.name)
    }
    return { request in
      var options = chosen
      options.relayLifetime = request.relayLifetime
      guard let installation else {
        return try await RabbitMQSystem(
          on: places, from: HostsAtHand.controller, plan: request.cluster,
          directory: request.directory, journal: request.journal, token: request.token,
          options: options)
      }
      return try await RabbitMQSystem(
        installation: installation, on: HostsAtHand.controller, plan: request.cluster,
        directory: request.directory, journal: request.journal, token: request.token,
        options: options, next: next)
    }
  }

  /// The directory of the chosen RabbitMQ; nil for the installed one.
  package func resolvedHome() async throws -> String? {
    guard let version else { return home }
    guard home == nil else {
      throw CommandFailure.usage("use either --rabbitmq or --rabbitmq-home, not both")
    }
    return try await Self.home(of: version)
  }

  /// The directory that `upgradeTo` names, by absolute path or by version.
  static func home(ofUpgrade target: String) async throws -> String? {
    if target.hasBytePrefix("/") { return target }
    return try await Self.home(of: target)
  }

  /// The directory of a version in the user's cache; nil if it is the machine's own version.
  private static func home(of version: String) async throws -> String? {
    if !UnpackedRabbitMQ.has(version),
      (try? await RabbitMQInstallation.local(home: nil))?.version == version
    {
      return nil
    }
    return try UnpackedRabbitMQ.home(version)
  }

  /// The RabbitMQ of each host, looked for on all of them at the same time.
  private func installations(on hosts: ReachedHosts) async throws -> [RabbitMQHost] {
    let home = try await resolvedHome()
    let upgraded: String?? =
      if let upgradeTo { try await Self.home(ofUpgrade: upgradeTo) } else { nil }
    return try await atOnce(hosts.hosts) { (host) async throws(SystemFailure) in
      let installation = try await RabbitMQInstallation.find(
        home: host.reach.entry.rabbitmqHome ?? home, on: host.host)
      var found = RabbitMQHost(host.nodeHost, installation)
      if let upgraded {
        found.next = try await RabbitMQInstallation.find(home: upgraded, on: host.host)
      }
      return found
    }.map { try $0.get() }
  }
}

extension RabbitMQInstallation {
  /// The RabbitMQ in a directory of this machine, or the installed one; throws if it is not there.
  package static func local(home: String?) async throws -> RabbitMQInstallation {
    if home?.isEmpty == true {
      throw CommandFailure.usage("--rabbitmq-home is empty: give a directory, or omit the option")
    }
    do throws(SystemFailure) {
      // Nodes have another working directory.
      return try await find(home: home.map(Paths.absolute), on: HostsAtHand.controller)
    } catch {
      guard home == nil, error.kind == .unavailable else { throw error }
      let cached = UnpackedRabbitMQ.versions
      guard cached.isEmpty else {
        throw SystemFailure(
          .unavailable,
          "RabbitMQ is not installed as a system package. Choose one of "
            + "\(cached.joined(separator: ", ")) "
            + "with --rabbitmq, or with the option rabbitmq of a nightly file.")
      }
      throw SystemFailure(
        .unavailable,
        "\(error.description) To try Stoat on its own model of RabbitMQ, run: \(embeddedDemo)")
    }
  }

  /// The command of `make demo`, which needs neither RabbitMQ nor Erlang.
  package static let embeddedDemo =
    "stoat compare --system embedded --scenario split-brain --seed 1 --no-control --load 36s "
    + "--expect scenario"

  fileprivate func checkQueueTypes(of plan: TestPlan) throws {
    try plan.checkDeliveryLimits(onRabbitMQ: version)
    guard let missing = plan.queues.first(where: { !kinds.contains($0.kind) })?.kind else { return }
    if missing == .stream {
      throw CommandFailure.usage("RabbitMQ \(version) has no streams: use 3.9 or later")
    }
    let end = RabbitMQFeatures.endOfMirrors
    throw CommandFailure.usage(
      "RabbitMQ \(version) has no \(missing.rawValue) queues, which were removed in \(end): use "
        + "--kinds classic,quorum, or a version before \(end)")
  }
}

extension TestPlan {
  /// Throws if a negative delivery limit does not mean "no limit" to this version.
  func checkDeliveryLimits(onRabbitMQ version: String) throws {
    guard version.hasPrefix("3."),
      let limit = queues.flatMap(\.declaredDeliveryLimits).first(where: { $0 < 0 })
    else { return }
    throw CommandFailure.usage(
      "delivery-limit=\(limit) turns the limit off only from RabbitMQ 4.0 on; \(version) would "
        + "drop every message at its first requeue: remove the setting")
  }
}
