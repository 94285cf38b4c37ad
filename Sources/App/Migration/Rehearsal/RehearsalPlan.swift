import Configurations
import Environment
import Execution
import Features
import Harness
import Hosts
import Installation
import Planning
package import Procedures
import Program
import RecordingProxy
package import Requests
import Systems

/// A procedure for the user's export, and the clusters, clients and runs that rehearse it.
package struct RehearsalPlan: Sendable {
  /// For the whole export: what the user gets.
  package let procedure: Procedure
  /// For the export as the test cluster has it.
  let tested: Procedure
  let export: TestExport
  let topology: MigrationTopology
  let setup: MigrationSetup
  /// Nil if the user's programs are the clients.
  let load: LoadPlan?
  let droppingDeadLetters: Set<QueueName>
  /// What each run stores, before it has its queues and faults.
  let recorded: TestPlan
  /// Each run but the first has one.
  package let injections: [Injection]
  let input: RehearsalInput
  let script: EditedScript?
  let old: RunSpec
  /// Nil for a migration in place.
  let new: RunSpec?
  /// What the nodes are upgraded to; empty for a dry run.
  let upgrades: [RabbitMQInstallation]
  /// Empty for a dry run.
  let settingsCheck: SettingsCheck
  /// The user's own export.
  let whole: MigrationTopology

  /// A dry run needs no installation.
  package init(_ input: RehearsalInput, isDryRun: Bool, notices: Notices) async throws {
    let route: Procedure.Route = try known("route", input.route)
    try Self.check(input)
    let files = try InstallationFiles(input.plan.brokerConfiguration.choice(scenario: nil))
    let versions = try await RehearsalVersions(
      input, route: route, files: files, isDryRun: isDryRun, notices: notices)
    let selection = try QueueChoice(
      input,
      in: files.inventory(named: nil, fallback: versions.source, target: versions.target)?.survey
    ).selection
    let whole = try Self.topology(of: files, selection, versions, notices: notices)
    guard input.retryQueues.isEmpty || whole.queues.contains(where: \.isRetryQueue) else {
      throw CommandFailure.usage(
        "--retry-queues matches no queue that has a TTL and dead-letters to another queue")
    }
    let hasOwnClients = input.plan.applications.isEmpty
    if hasOwnClients { notices.warn([whole.retryQueueAdvice].compactMap(\.self)) }
    (self.input, self.whole) = (input, whole)
    var plan = try Self.testPlan(input, on: versions.sourceSystem, notices: notices)
    let nodes = plan.cluster.nodes
    let generated = try Procedure(whole, route: route, nodes: nodes, stops: versions.stops)
    procedure = generated
    script = try input.script.map { try EditedScript(at: $0, replacing: generated) }
    let required = hasOwnClients ? try script?.requiredQueues(of: whole, on: route) : nil
    export = TestExport(
      whole, sample: hasOwnClients ? input.sample : nil, required: required ?? [],
      release: versions.source)
    topology = try Self.topology(
      of: files.replacingDefinitions(with: export.text), selection, versions, notices: nil)
    let federation = topology.links.contains { $0.kind != .shovel } ? ["rabbitmq_federation"] : []
    let plugins = plan.cluster.configuration.plugins + ["rabbitmq_shovel"] + federation
    plan.cluster.configuration.plugins = plugins.uniqued()
    tested = try Procedure(topology, route: route, nodes: nodes, stops: versions.stops)
    setup = try MigrationSetup(
      export, topology, programs: plan.application, selection: selection,
      accepted: Self.accepted(by: input))
    recorded = Self.recordedPlan(plan, of: setup.application)
    let routes = RouteMap(setup, template: recorded.queues[0], release: versions.source)
    let traffic = LoadPlan(
      topology, setup: setup, routes: routes, rate: input.rate, backlog: input.backlog)
    load = hasOwnClients ? traffic : nil
    droppingDeadLetters = traffic.droppingDeadLetters
    settingsCheck = try await SettingsCheck(
      files.nodeFiles?.written ?? [], from: versions.installation, to: versions.upgrades)
    injections = try Injection.list(input.inject, in: tested)
    var (first, second) = (
      RunSpec(plan: plan, system: versions.sourceSystem.spec),
      RunSpec(plan: plan, system: versions.targetSystem.spec)
    )
    let settings = topology.proposal.confSettings
    second.plan.cluster.configuration.set(settings)
    if route == .inPlace, versions.source.has(.relaxedRedeclaration) {
      first.plan.cluster.configuration.set(settings)
    }
    (old, new, upgrades) = (first, route == .blueGreen ? second : nil, versions.upgrades)
  }

  private static func check(_ input: RehearsalInput) throws {
    guard input.plan.brokerConfiguration.definitions != nil else {
      throw CommandFailure.usage(
        "a rehearsal needs --definitions FILE, as rabbitmqctl export_definitions writes it")
    }
    try checkRange("--sample", input.sample, 1...TestExport.maxSample)
    try checkRange("--rate", input.rate, 1...2_000)
    try checkRange("--backlog", input.backlog, 0...5_000)
    if input.budget == .zero { throw CommandFailure.usage("--budget must be longer than 0s") }
    if let script = input.script { try Paths.requireExisting(script) }
  }

  private static func topology(
    of files: InstallationFiles, _ selection: QueueSelection, _ versions: RehearsalVersions,
    notices: Notices?
  ) throws -> MigrationTopology {
    let inventory = try files.inventory(
      named: nil, fallback: versions.source, target: versions.target, selection: selection)
    notices?.warn(inventory?.warnings ?? [])
    guard let topology = inventory.flatMap(MigrationTopology.init) else {
      throw CommandFailure.usage(
        notices == nil
          ? "no queue of the sample can become a quorum queue; raise --sample"
          : "no \(selection.converted == nil ? "" : "selected ")queue can become a quorum "
            + "queue on \(versions.target); stoat assess --dry-run says why"
      )
    }
    guard !topology.isOfUnnamedVhost else {
      throw CommandFailure(
        ExitStatus.corrupt,
        "the export is that of one virtual host, and does not name it; a migration needs the whole "
          + "cluster's, from rabbitmqctl export_definitions")
    }
    return topology
  }

  /// A plan without faults, for its cluster and its application.
  private static func testPlan(_ input: RehearsalInput, on system: ResolvedSystem, notices: Notices)
    throws -> TestPlan
  {
    var options = input.plan
    (options.schedule, options.kinds) = ("none", "classic")
    if options.applications.isEmpty { options.brokerConfiguration.definitions = nil }
    return try options.options(on: system, notices: notices).plan()
  }

  private static func recordedPlan(_ cluster: TestPlan, of application: ApplicationPlan) -> TestPlan
  {
    var plan = cluster
    plan.name = "rehearsal"
    plan.application = application
    plan.load = .seconds(1)
    plan.tail = nil
    plan.criteria.minimumConfirmed = ApplicationPlan.fewestMessages
    plan = plan.asRequested
    plan.queues[0].policy = QueueSettings()
    plan.queues[0].operatorPolicy = QueueSettings()
    plan.queues[0].requirements = Requirements(claimed: [.atLeastOnce, .eventualDrain])
    return plan
  }

  private static func accepted(by input: RehearsalInput) throws -> [String] {
    try input.accepted.flatMap(\.listItems).map { text in
      let (program, finding) = ApplicationOptions.parts(ofAccepted: text)
      let count = input.plan.applications.count
      if let program, program < 1 || program > count {
        throw CommandFailure.usage("--accept \(text): there is no program \(program)")
      }
      return try known("finding to accept", finding, among: RehearsalInput.acceptableFindings) {
        _ in
        RehearsalInput.ownFindings.first { WrittenName.matches(text, $0) }
          ?? ApplicationOptions.canonical(accepted: text)
      }
    }
  }

  /// Throws if it has a program that the user has not allowed on the command line.
  package func checkConsent() throws { try ApplicationConsent.check(old.plan) }

  /// The settings that the procedure asks for, if this version has them.
  func settings(on release: BrokerRelease) -> [ConfSetting] {
    release.has(.relaxedRedeclaration) ? topology.proposal.confSettings : []
  }

  /// How the rehearsal differs from the migration itself.
  var notes: [String] {
    var notes = export.notes
    if let script {
      notes.insert(script.note, at: 0)
    } else if tested.script.withoutDigest != procedure.script.withoutDigest {
      notes.append("The script that ran, tested/migrate.sh, was derived from that reduced export.")
    }
    if load != nil, let advice = whole.retryQueueAdvice { notes.append(advice + ".") }
    notes += (load?.notes ?? []) + settingsCheck.notes
    let cluster = old.plan.cluster
    let omitted = cluster.configuration.omitted.filter { $0.source != .definitions }.map(\.key)
    if !omitted.isEmpty { notes.append("The test nodes ran without \(omitted.abridged).") }
    let clients =
      load.map { load in
        "Clients published \(input.rate) messages per second on \(load.streams.count) routes, and "
          + "kept up to \(input.backlog) in each queue, within its limits; a larger backlog makes "
          + "the pauses longer. Their messages were persistent, and had at most 20 kB."
      }
      ?? "The clients were your programs. A queue that they did not publish to during a pause had "
      + "no backlog to move; a rehearsal without --app tests that."
    return notes + [
      clients, "All nodes ran on one machine, with a net tick time of \(cluster.netTick.written).",
    ]
  }
}

extension String {
  /// A script without the line that depends on its data files.
  fileprivate var withoutDigest: [String] { textLines.filter { !$0.hasBytePrefix("procedure=") } }
}
