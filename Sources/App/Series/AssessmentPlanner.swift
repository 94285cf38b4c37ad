import Capabilities
import Configurations
import Environment
import Evidence
package import Execution
import Features
import Harness
import Hosts
import Judging
import Management
import Operations
package import Planning
import Program
package import Requests
import Store
import Systems

/// Turns the options of `stoat assess` into a plan: which queues run on which version.
package struct AssessmentPlanner {
  private let input: AssessmentInput
  private let notices: Notices
  private let current: ResolvedSystem
  /// The version that the user is moving to, on which the quorum queues run.
  private let target: ResolvedSystem?

  /// Only a dry run plans for a RabbitMQ that this machine lacks.
  package init(_ input: AssessmentInput, on system: SystemSpec, notices: Notices) async throws {
    self.input = input
    self.notices = notices
    try checkRange("--groups", input.groups, 1...GroupSelection.mostGroups)
    var today = system
    // With a target version, --khepri is about that one.
    if input.targetVersion != nil { today.usesKhepri = false }
    func resolve(_ spec: SystemSpec) async throws -> ResolvedSystem {
      let found = try await spec.resolved()
      return try input.plan.usesSuite ? await found.surveyed(isDryRun: input.dryRun) : found
    }
    target =
      if let later = try Self.target(of: input, from: system) { try await resolve(later) } else {
        nil
      }
    current = try await resolve(today)
    if !input.dryRun, let missing = current.missingBroker ?? target?.missingBroker { throw missing }
  }

  private static func target(of input: AssessmentInput, from system: SystemSpec) throws
    -> SystemSpec?
  {
    guard let version = input.targetVersion else { return nil }
    guard BrokerRelease(version) != nil else {
      throw CommandFailure.usage("--target-version takes a version such as 4.2.5")
    }
    guard system.upgradeTo == nil else {
      throw CommandFailure.usage("--target-version and --upgrade-to need separate assessments")
    }
    guard system.traits.startsRabbitMQ || (system.traits.isRabbitMQ && input.dryRun) else {
      throw CommandFailure.usage(
        "--target-version needs RabbitMQ nodes that Stoat starts: remove --system or --attach")
    }
    var later = system
    later.broker = .rabbitmq
    later.addresses = []
    later.disruption = nil
    later.version = version
    later.home = nil
    return later
  }

  package func name(of system: SystemSpec) -> String {
    (system.version == target?.spec.version ? target ?? current : current).namedVersion
      ?? system.broker.rawValue
  }

  package func plan() async throws -> AssessmentPlan {
    var arguments = input.plan
    let download = try await downloadDefinitions()
    // They hold password hashes.
    defer { if let download { ScratchSpace.remove(download.directory) } }
    if let download { arguments.brokerConfiguration.definitions = download.path }
    let files = try InstallationFiles(
      arguments.brokerConfiguration.choice(scenario: arguments.schedule))
    var warnings = [current.missingBroker, target?.missingBroker].compactMap { $0?.message }
    let inventory = try inventory(in: files, named: download?.name, warnings: &warnings)
    var (survey, groups, shared) = (inventory?.survey, [ModelledGroup](), [SharedTest]())
    var kinds = try arguments.chosenKinds ?? defaultKinds(for: files, warnings: &warnings)
    if let inventory, !(try arguments.hasApplications), arguments.brokerConfiguration.like == nil {
      let selection = GroupSelection(
        of: inventory, limit: input.groups,
        kinds: try arguments.chosenKinds
          ?? current.capabilities.queueTypes.filter { !$0.isOnRequest },
        on: current.capabilities)
      (survey, groups, shared) = (selection.survey, selection.groups, selection.sharedTests)
      if !groups.isEmpty { kinds = selection.kinds }
      for kind in try arguments.chosenKinds ?? [] where !kinds.contains(kind) {
        warnings.append("no \(kind.displayName) queue runs, because no tested group has that type")
      }
      if !groups.isEmpty || !current.traits.startsNodes {
        arguments.brokerConfiguration.definitions = nil
      }
    }
    notices.warn(warnings)
    var plan = try plan(arguments, kinds: kinds, groups: groups)
    if arguments.nodes == nil, current.traits.startsNodes,
      plan.entries[0].scenario.plan?.cluster.nodes == 1
    {
      for index in (survey?.groups ?? []).indices { survey?.groups[index].isReplicated = false }
    }
    plan.migration.survey = survey
    plan.migration.sharedTests = shared
    plan.migration.rehearsal = survey.flatMap(rehearsal)
    plan.migration.warnings = (plan.migration.warnings + warnings).uniqued()
    plan.proposal = inventory.flatMap(MigrationProposal.init)
    for entry in plan.entries {
      guard let planned = entry.scenario.plan else { continue }
      try checkSupport(of: planned, in: entry)
      if !input.dryRun, entry.scenario.role == .baseline { notices.note(planned) }
    }
    return plan
  }

  /// The command that tests the move, still without a selection; nil without a target version.
  private func rehearsal(of survey: QueueSurvey) -> String? {
    guard let target = input.targetVersion else { return nil }
    let files = input.plan.brokerConfiguration
    // What came from standard input or the management API has to be saved first.
    func file(_ path: String?, or name: String) -> String {
      path.flatMap { $0 == TextInput.standardInput ? nil : $0 } ?? name
    }
    var words = ["rehearse", "--definitions", file(files.definitions, or: "definitions.json")]
    words += files.rabbitmqConf.flatMap { ["--rabbitmq-conf", file($0, or: "rabbitmq.conf")] }
    words +=
      files.advancedConfig.map { ["--advanced-config", file($0, or: "advanced.config")] } ?? []
    words += files.plugin.flatMap { ["--plugin", $0] }
    words += input.plan.nodes.map { ["--nodes", "\($0)"] } ?? []
    words += input.plan.netTick.map { ["--net-tick", $0.written] } ?? []
    let source = current.spec.version ?? survey.version
    words += ["--rabbitmq", source, "--target-version", target]
    // The quorum queues of another version were tested in a new cluster.
    let isSame = BrokerRelease(source).flatMap { BrokerRelease(target)?.matches($0) } == true
    words += ["--route", isSame ? "in-place" : "blue-green"]
    return ([ProgramName.quoted] + words.map(ShellWord.quoted)).joined(separator: " ")
  }

  /// An assessment goes on without a scenario that the system cannot run, and ends as unknown. Its
  /// dry run exits in the same way.
  private func checkSupport(of plan: TestPlan, in entry: AssessmentPlan.Entry) throws {
    let system = entry.isOnTarget ? target ?? current : current
    let capabilities = system.capabilities
    guard entry.scenario.role != .baseline, capabilities.refusals(ofSettingsIn: plan).isEmpty,
      let refusal = capabilities.refusals(of: plan).first
    else { return try system.requireSupport(of: plan) }
    let message = "\(entry.scenario.name) cannot run: \(refusal.message)"
    if input.dryRun { throw CommandFailure(ExitStatus.unknown, message) }
    notices.warn([message])
  }

  /// `prefix` is what the command of a replay needs in its environment.
  package func request(
    _ spec: RunSpec, for entry: AssessmentPlan.Entry, prefix: String, hasTarget: Bool
  ) throws -> RunRequest {
    var job = RunRequest(spec, reproduce: "")
    // --expect is about the assessed queues, which the run of a known bug does not have.
    if entry.scenario.bug == nil, let options = entry.options {
      job.expectation = try RunRequest(
        spec, reproduce: "", expect: input.expect,
        scenario: ScenarioExpectation(options, on: spec.system)
      ).expectation
    }
    if hasTarget, let terms = job.expectation?.terms {
      let own = terms.filter {
        if case .kind(let kind) = $0.subject { kind.usesMajority == entry.isOnTarget } else { true }
      }
      job.expectation = try Expectation.ofOption(
        own.isEmpty ? nil : own.map(\.text).joined(separator: " "))
    }
    // No command of compare gives every plan of an assessment.
    job.reproduceFromDirectory = {
      "\(prefix)\(ProgramName.quoted) replay " + ShellWord.quoted($0)
    }
    return job
  }

  private func plan(_ arguments: PlanInput, kinds: [QueueKind], groups: [ModelledGroup]) throws
    -> AssessmentPlan
  {
    let chosen = arguments.schedule == nil ? nil : try arguments.scenarioNames().compactMap(\.self)
    func part(_ kinds: [QueueKind], on side: ResolvedSystem) throws -> AssessmentPlan {
      var arguments = arguments
      arguments.kinds = kinds.map(\.displayName).joined(separator: ",")
      return try AssessmentPlan(
        system: side, version: side.namedVersion, chosen: chosen, groups: groups,
        omissions: SuiteOmission.all(of: arguments, on: side), mayTrace: input.mayTrace
      ) { scenario in
        arguments.schedule = scenario
        return try arguments.options(on: side, notices: notices)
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
    guard current.traits.isRabbitMQ, current.capabilities.supports(.queueType(.mirrored)) else {
      return [.plain, .quorum]
    }
    guard input.plan.mirrors == nil, let name = files.unmirroredModel else {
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
        current.spec.version == nil && current.spec.home == nil && input.dryRun
        ? nil : current.namedRelease
      guard
        let inventory = try files.inventory(
          named: name, fallback: named, target: target?.namedRelease)
      else { return nil }
      let version = inventory.survey.version
      warnings += inventory.warnings
      if let running = current.namedRelease, BrokerRelease(version)?.matches(running) == false {
        warnings.append(
          "the definitions are read as from RabbitMQ \(version), but the runs use \(running); "
            + "pass --rabbitmq \(version)"
        )
      }
      return inventory
    } catch  where input.plan.brokerConfiguration.like != nil {
      // The runs need only that queue and its virtual host.
      warnings.append("the other queues are not assessed: \(CommandFailure(error).message)")
      return nil
    }
  }

  /// Stores them in a private directory; nil without `--management`.
  private func downloadDefinitions() async throws -> (
    name: String, directory: String, path: String
  )? {
    guard let url = input.management else { return nil }
    guard input.plan.brokerConfiguration.definitions == nil else {
      throw CommandFailure.usage("use either --definitions or --management, not both")
    }
    let system = current.spec
    let api: ManagementAPI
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

extension ResolvedSystem {
  /// The version that was found, or else the one that the user names; nil if only a run can tell.
  fileprivate var namedVersion: String? { version ?? spec.version }
  fileprivate var namedRelease: BrokerRelease? { namedVersion.flatMap(BrokerRelease.init(_:)) }
}
