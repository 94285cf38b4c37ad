import Capabilities
import Clients
import EmbeddedCluster
import Environment
import Features
package import Harness
import Installation
package import Judging
import Operations
package import Planning
import Program
import Report
import Store

/// What `stoat replay` and `stoat shrink` are told about the system of a stored run.
package struct ReplayInput {
  private let options: SystemSpec
  /// Whether `--system` and `--client` were given, which their defaults do not show.
  private let namesSystem: Bool
  private let namesClient: Bool
  private let namesTrace: Bool
  private let notices: Notices

  package init(_ input: SystemInput, namesSystem: Bool, namesClient: Bool, notices: Notices)
    async throws
  {
    options = try await input.spec(notices: notices)
    self.namesSystem = namesSystem
    self.namesClient = namesClient
    namesTrace = input.trace != nil
    self.notices = notices
  }

  /// Throws if the requirement applies to no queue.
  package static func apply(_ change: RequirementChange, to spec: inout RunSpec) throws {
    spec.plan.queues.apply(change)
    spec.seedlessDigest = nil
    let queues = spec.plan.queues.filter { change.kind == nil || $0.kind == change.kind }
    if queues.contains(where: { $0.required.contains(change.guarantee) }) { return }
    throw CommandFailure.usage(
      "--require \(change.guarantee.rawValue): no queue of the run can be checked for it")
  }

  /// The stored plans of the run at `path`, on its own system unless the options name another.
  package func spec(of run: RunResult, in path: String, withControl: Bool) throws -> RunSpec {
    let stored = try RunSpec(in: RunDirectory(existing: path))
    let control = RunDirectory(existing: path + "/control")
    var spec = try RunSpec(
      plan: PlanFile.read(path),
      control: withControl && Paths.isFile(control.plan) ? PlanFile.read(control.path) : nil,
      system: system(of: run, stored: stored?.system))
    if stored?.plan == spec.plan.asRequested { spec.seedlessDigest = stored?.seedlessDigest }
    spec.summary = stored?.summary
    return spec
  }

  /// The options, with what the run had where they say nothing. A run without spec.json has the
  /// same facts in its environment. Hosts, addresses and paths are never taken from the run: its
  /// directory may come from somebody else.
  package func system(of run: RunResult, stored: SystemSpec?) throws -> SystemSpec {
    var chosen = options
    let isChosen =
      !chosen.addresses.isEmpty || chosen.version != nil || chosen.home != nil
      || namesSystem || (chosen.hosts != nil && run.isAttached)
    if !isChosen {
      chosen.broker = try Self.broker(of: run)
      // Other hosts have their own installations.
      if chosen.isLocalRabbitMQ {
        chosen.version = run.identity.systemVersion
      }
    }
    if !namesClient {
      let name = run.setting(EnvironmentSetting.client)?.fields(separatedBy: " ").first
      chosen.client = stored?.client ?? name.flatMap { ClientKind(rawValue: $0) } ?? chosen.client
    }
    if chosen.traits.isVirtual { chosen.diskLoser = stored?.diskLoser }
    if !chosen.traits.isRabbitMQ, chosen.plantedBugs.isEmpty {
      chosen.plantedBugs = stored?.plantedBugs ?? run.plantedBugs
      if !chosen.plantedBugs.isEmpty {
        let names = chosen.plantedBugs.joined(separator: ", ")
        notices.show("planting the bugs of the original run: \(names)")
      }
    }
    guard !isChosen, chosen.traits.startsRabbitMQ else { return chosen }
    chosen.upgradeTo =
      chosen.upgradeTo
      ?? RabbitMQRelease.replayTarget(requested: stored?.upgradeTo, recorded: run.upgradeVersion)
    if stored?.usesKhepri ?? Self.optedIntoKhepri(run) { chosen.usesKhepri = true }
    if stored?.tracesReplicas == true, !namesTrace { chosen.tracesReplicas = true }
    return chosen
  }

  private static func broker(of run: RunResult) throws -> SystemSpec.Broker {
    let identity = run.identity
    let name = identity.systemName == EmbeddedSystem.name ? "embedded" : identity.systemName
    guard !run.isAttached, SystemInput.systems.contains(name) else {
      throw CommandFailure.usage(
        "the original run used an attached cluster (\(identity.system)): pass its URIs with "
          + "--attach-file"
      )
    }
    return try known("system", name)
  }

  /// A release with only one store needs no option.
  private static func optedIntoKhepri(_ run: RunResult) -> Bool {
    guard let release = BrokerRelease(run.identity.systemVersion) else { return false }
    return run.metadataStore == .khepri && release.has(.khepri) && release.has(.mnesia)
  }
}
