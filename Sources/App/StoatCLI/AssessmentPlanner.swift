import Configurations
import Environment
import Evidence
import Execution
import Harness
import Judging
import Management
import Operations
import Planning
import Program
import Series
import Store
import Systems

/// Turns the options of `stoat assess` into a plan: which queues run on which version.
struct AssessmentPlanner {
  /// A broker on which some of the queue types run.
  struct Side {
    let system: SystemSpec
    /// Nil if only a run can tell.
    var version: String?
    var available: [QueueKind]
    /// Why it could not run here. A dry run plans without it.
    var problem: String?

    init(_ system: SystemSpec, isDryRun: Bool) async throws {
      self.system = system
      do {
        (available, version) = try await (
          system.availableKinds(), system.localVersion() ?? system.version
        )
      } catch  where isDryRun && CommandFailure(error).status == ExitStatus.unavailable {
        (version, problem) = (system.version, CommandFailure(error).message)
        let lacksMirrors = version.flatMap(BrokerRelease.init)?.isAtLeast(4) == true
        available = lacksMirrors ? [.plain, .quorum] : QueueKind.allCases
      }
      if !system.isObservable { available = [.plain, .quorum] }
    }

    var release: BrokerRelease? { version.flatMap(BrokerRelease.init) }
  }

  private let command: Assess
  let current: Side
  private let target: Side?

  init(_ command: Assess, on system: SystemSpec) async throws {
    self.command = command
    try checkRange("--groups", command.groups, 1...GroupSelection.mostGroups)
    guard let version = command.targetVersion else {
      (current, target) = (try await Side(system, isDryRun: command.dryRun), nil)
      return
    }
    guard BrokerRelease(version) != nil else {
      throw CommandFailure.usage("--target-version takes a version such as 4.2.5")
    }
    guard system.upgradeTo == nil else {
      throw CommandFailure.usage("--target-version and --upgrade-to need separate assessments")
    }
    guard system.broker == .rabbitmq || (system.broker == .attached && command.dryRun) else {
      throw CommandFailure.usage(
        "--target-version needs RabbitMQ nodes that Stoat starts: remove --system or --attach")
    }
    var (today, later) = (system, system)
    today.usesKhepri = false
    later.disruption = nil
    (later.broker, later.addresses, later.version, later.home) = (.rabbitmq, [], version, nil)
    current = try await Side(today, isDryRun: command.dryRun)
    target = try await Side(later, isDryRun: command.dryRun)
  }

  func name(of system: SystemSpec) -> String {
    (system == target?.system ? target : current)?.version ?? system.broker.rawValue
  }

  func plan() async throws -> AssessmentPlan {
    var arguments = command.plan
    let download = try await downloadDefinitions()
    // They hold password hashes.
    defer { if let download { ScratchSpace.remove(download.directory) } }
    if let download { arguments.brokerConfiguration.definitions = download.path }
    let files = try InstallationFiles(
      arguments.brokerConfiguration.choice(scenario: arguments.schedule))
    var warnings = [current.problem, target?.problem].compactMap(\.self)
    let inventory = try inventory(in: files, named: download?.name, warnings: &warnings)
    var (survey, groups) = (inventory?.survey, [ModelledGroup]())
    var kinds = try arguments.chosenKinds ?? defaultKinds(for: files, warnings: &warnings)
    if try arguments.hasApplications, arguments.brokerConfiguration.like == nil {
      arguments.brokerConfiguration.definitions = nil
    } else if let inventory, arguments.brokerConfiguration.like == nil {
      let selection = GroupSelection(
        of: inventory, limit: command.groups,
        kinds: try arguments.chosenKinds ?? current.available.filter { $0 != .stream },
        on: current.system)
      (survey, groups) = (selection.survey, selection.groups)
      if !groups.isEmpty { kinds = selection.kinds }
      for kind in try arguments.chosenKinds ?? [] where !kinds.contains(kind) {
        warnings.append("no \(kind.displayName) queue runs, because no tested group has that type")
      }
      if !groups.isEmpty || current.system.broker == .attached {
        arguments.brokerConfiguration.definitions = nil
      }
    }
    RunConsole.warn(warnings)
    var plan = try plan(arguments, kinds: kinds, groups: groups)
    if arguments.nodes == nil, current.system.broker != .attached,
      plan.entries[0].scenario.plan?.cluster.nodes == 1
    {
      for index in (survey?.groups ?? []).indices { survey?.groups[index].isReplicated = false }
    }
    plan.migration.survey = survey
    plan.migration.warnings = (plan.migration.warnings + warnings).uniqued()
    plan.proposal = inventory.flatMap(MigrationProposal.init)
    for entry in plan.entries {
      guard let planned = entry.scenario.plan else { continue }
      try plan.system(of: entry).checkConfiguration(of: planned)
      if !command.dryRun, entry.scenario.role == .baseline { RunConsole.note(planned) }
    }
    return plan
  }

  private func plan(_ arguments: PlanArguments, kinds: [QueueKind], groups: [ModelledGroup]) throws
    -> AssessmentPlan
  {
    let chosen = arguments.schedule == nil ? nil : try arguments.scenarioNames().compactMap(\.self)
    func part(_ kinds: [QueueKind], on side: Side) throws -> AssessmentPlan {
      var arguments = arguments
      arguments.kinds = kinds.map(\.displayName).joined(separator: ",")
      return try AssessmentPlan(
        system: side.system, version: side.version, chosen: chosen, groups: groups
      ) { scenario in
        arguments.schedule = scenario
        return try arguments.options(on: side.system, available: side.available)
      }
    }
    // An application has one queue type per run.
    let runsApart = try kinds.count > 1 && arguments.hasApplications
    guard !runsApart || (kinds.count == 2 && kinds.contains(.quorum)) else {
      throw CommandFailure.usage(
        "with --app, --queue-types takes quorum and at most one other type")
    }
    guard let target = target ?? (runsApart ? current : nil) else {
      return try part(kinds, on: current)
    }
    guard kinds.contains(.quorum) else {
      throw CommandFailure.usage("--target-version needs quorum in --queue-types")
    }
    if kinds.allSatisfy(\.usesMajority) { return try part(kinds, on: target) }
    var plan = try part(kinds.filter { !$0.usesMajority }, on: current)
    plan.add(target: try part(kinds.filter(\.usesMajority), on: target))
    return plan
  }

  private func defaultKinds(for files: InstallationFiles, warnings: inout [String]) -> [QueueKind] {
    guard current.available.contains(.mirrored),
      current.system.broker == .rabbitmq || current.system.disruption != nil
    else {
      return [.plain, .quorum]
    }
    guard command.plan.mirrors == nil, let name = files.unmirroredModel else {
      return [.mirrored, .quorum]
    }
    warnings.append(
      "\(name) is not mirrored, because no policy with ha-mode applies to it; it runs as a "
        + "classic queue"
    )
    return [.plain, .quorum]
  }

  private func inventory(in files: InstallationFiles, named name: String?, warnings: inout [String])
    throws -> QueueInventory?
  {
    do {
      let named =
        current.system.version == nil && current.system.home == nil && command.dryRun
        ? nil : current.release
      guard
        let inventory = try files.inventory(named: name, fallback: named, target: target?.release)
      else { return nil }
      let version = inventory.survey.version
      warnings += inventory.warnings
      if let running = current.release, BrokerRelease(version)?.matches(running) == false {
        warnings.append(
          "the definitions are read as from RabbitMQ \(version), but the runs use \(running); "
            + "pass --rabbitmq \(version)"
        )
      }
      return inventory
    } catch  where command.plan.brokerConfiguration.like != nil {
      // The runs need only that queue and its virtual host.
      warnings.append("the other queues are not assessed: \(CommandFailure(error).message)")
      return nil
    }
  }

  /// Stores them in a private directory; nil without `--management`.
  private func downloadDefinitions() async throws -> (
    name: String, directory: String, path: String
  )? {
    guard let url = command.management else { return nil }
    guard command.plan.brokerConfiguration.definitions == nil else {
      throw CommandFailure.usage("use either --definitions or --management, not both")
    }
    let (system, api): (SystemSpec, ManagementAPI)
    system = current.system
    do throws(SystemFailure) {
      let address = system.addresses.first
      api = try ManagementAPI(
        url: url, credentials: address?.credentials,
        tls: address?.tlsSettings(preferring: system.tls) ?? system.tls)
    } catch {
      throw CommandFailure.usage("--management: \(error.description)")
    }
    let body = try await api.get("definitions", limit: InstallationFiles.definitionsLimit)
    let directory = try ScratchSpace.make()
    try SmallFile.replace(directory + "/definitions.json", with: body)
    return (api.name, directory, directory + "/definitions.json")
  }
}
