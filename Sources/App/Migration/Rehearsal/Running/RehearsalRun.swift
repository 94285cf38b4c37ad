import Applications
import Configurations
import Environment
import Execution
import Features
import Harness
import Locks
import NIOCore
import Operations
import Planning
import Procedures
import Program
import RecordingProxy
import Running
import Store
import SystemControl
import Systems

/// The load phase of one run of a rehearsal: it runs the script, and acts as its operator.
struct RehearsalRun {
  /// How often the script is resumed with `--accept`, which covers only the findings at hand.
  private static let maxAcceptances = 20

  private let plan: RehearsalPlan
  private let injection: Injection?
  private let clusters: RehearsalClusters
  private let session: ScriptSession
  private let host: ApplicationHost
  private let faults: ScriptedFaults
  private let fault: StepFault?
  private let clients: any RehearsalClients
  private let observe: @Sendable (Rehearser.Event) -> Void
  private var orders = ClientOrders()
  private var step = ""

  /// Imports the export into clusters that have booted, and records the run in `directory`.
  static func record(
    _ plan: RehearsalPlan, injection: Injection?, on clusters: RehearsalClusters, script: String,
    in directory: RunDirectory, loop: any EventLoop,
    observe: @escaping @Sendable (Rehearser.Event) -> Void
  ) async throws {
    let old = clusters.old
    func uris(of user: String) -> [String] {
      old.nodes.map(old.endpoint).map {
        "amqp://\(user):\(old.credentials.password)@\($0.host):\($0.port)"
      }
    }
    for definitions in plan.export.imports(addresses: uris(of: old.credentials.user)) {
      try await old.importDefinitions(definitions)
    }
    var users = plan.setup.application.definitions
    for index in users.virtualHosts.indices { users.virtualHosts[index].policies = [] }
    if !users.users.isEmpty { try await clusters.create(users, template: plan.recorded.queues[0]) }
    let session = try ScriptSession(
      script: script, log: directory.path + "/script.log",
      uris: uris(of: RabbitMQSystem.scriptUser),
      token: old.processes.token, patience: plan.patience)
    for side in clusters.sides { try session.connect(side, to: clusters[side]) }
    let migration = ApplicationRun.Migration(plan.setup, token: old.processes.token) {
      host, faults in
      var run = try await RehearsalRun(
        plan: plan, injection: injection, clusters: clusters, session: session, host: host,
        faults: faults, fault: StepFault(injection, in: plan, on: clusters, through: faults),
        clients: plan.clients(for: injection, on: clusters, behind: host), observe: observe)
      try await run.execute()
    }
    try await ApplicationRun.record(
      migration, of: plan.recorded, on: clusters, in: directory, loop: loop)
  }

  private mutating func execute() async throws {
    try await withThrowingTaskGroup(of: Void.self) { [clients, fault] group in
      group.addTask { await clients.serve() }
      group.addTask { await fault?.run() }
      defer {
        group.cancelAll()
        clients.close()
      }
      try await migrate()
    }
  }

  private mutating func migrate() async throws {
    let before = try await RoutingSettings(of: clusters.old, importedFrom: plan.export)
    try await clients.start()
    let isComplete = try await performSteps()
    enter("after")
    // A binding that the steps have dropped shows only under further load.
    try await Task.sleep(for: .seconds(5))
    if isComplete { try await clients.awaitRecovery() }
    observe(.step("drain"))
    host.note { record, now in record.endedAt = now }
    try await clients.finish(after: orders)
    try await host.finish(
      on: clusters.nodes(of: orders.finalSide),
      others: [TestExport.standInVhost: clusters.nodes(of: .old)])
    let listed = try await clusters.listQueues()
    if isComplete { try await noteQueues(listed, after: before) }
  }

  private mutating func enter(_ step: String) {
    clients.beginStep()
    if step == self.step { return }
    self.step = step
    host.note { record, now in record.steps.append(MigrationRecord.Step(step, at: now)) }
    observe(.step(step))
  }

  /// Returns whether the script did what it was asked to.
  private mutating func performSteps() async throws -> Bool {
    let forward = plan.lastStep(with: injection).map { ["--until", $0] } ?? []
    var hasSucceeded = try await run(forward)
    // After a fault, the script is resumed once in each step.
    var resumed: Set<String> = []
    while !hasSucceeded, fault?.hasBegun == true, resumed.insert(step).inserted {
      hasSucceeded = try await run(forward)
    }
    if hasSucceeded, let injection, fault?.hasBegun == false {
      fault?.miss(because: "the script never began the step \(injection.step)")
    }
    if hasSucceeded, injection?.kind != .back { return true }
    // After a failure too, so that stranded messages can be told from lost ones.
    return try await run(["--back"]) && hasSucceeded
  }

  /// Returns whether the script exited with 0, once the cluster has recovered from any fault.
  private mutating func run(_ arguments: [String]) async throws -> Bool {
    let accepts = plan.setup.record.accepted.contains(RehearsalInput.scriptFindings)
    for attempt in 0...Self.maxAcceptances {
      let words = arguments + (attempt > 0 ? ["--accept"] : [])
      let (error, status) = try await session.run(words) { call in
        try await answer(call.first ?? "", Array(call.dropFirst()))
      }
      let execution = MigrationRecord.Execution(
        isWayBack: arguments == ["--back"], lastStep: step, error: error, status: status)
      host.note { record, _ in record.executions.append(execution) }
      fault?.note(step: nil)
      try await fault?.awaitRecovery()
      guard accepts, execution.offersAcceptance else { return error == nil }
    }
    return false
  }

  /// One call of the script's hook.
  private mutating func answer(_ name: String, _ arguments: [String]) async throws {
    if name == "step" || name == "undo", let id = arguments.first {
      enter(name == "undo" ? "undo " + id : id)
      fault?.note(step: step)
      return
    }
    guard let action = OperatorAction(rawValue: name) else {
      throw CommandFailure.usage("the script called its hook with an unknown action, \"\(name)\"")
    }
    if action == .upgradeNode, arguments.count == 2 {
      try await fault?.awaitRecovery()
      return try await upgrade(arguments[0], to: arguments[1])
    }
    orders.follow(action, arguments)
    try await clients.obey(orders)
  }

  private func upgrade(_ name: String, to version: String) async throws {
    guard let node = clusters.old.layout.node(named: name),
      let installation = plan.upgrades.first(where: { $0.version == version })
    else { throw CommandFailure.usage("the script asked to upgrade \(name) to \(version)") }
    // A script that is resumed may ask again.
    if (try? await clusters.version(of: node)) == version { return }
    clusters.nextUpgrade.withLock { $0 = (installation, plan.settings(on: installation.release)) }
    guard await faults.inject(.upgrade(.node(node)), on: [node]) else {
      throw SystemFailure(.failed, "\(node) did not start on RabbitMQ \(version)")
    }
    try session.connect(.old, to: clusters.old)
  }

  /// Records what the nodes themselves say, not the script.
  private func noteQueues(
    _ listed: [ClientOrders.Side: [ListedQueue]], after before: RoutingSettings
  ) async throws {
    let isBack = injection?.kind == .back
    let side = isBack ? .old : clusters.sides[clusters.sides.count - 1]
    let types = Dictionary((listed[side] ?? []).map { ($0.name, $0.type) }) { first, _ in first }
    let holding = clusters.sides.flatMap { listed[$0] ?? [] }.filter {
      Procedure.isHoldingQueue($0.name.name)
    }
    var queues = holding.map { MigrationRecord.Queue($0.name.label, expected: nil, found: $0.type) }
    queues += plan.topology.queues.filter { !$0.isTemporary }.map {
      MigrationRecord.Queue(
        $0.label, expected: $0.moves && !isBack ? "quorum" : $0.declaredType,
        found: types[$0.qualifiedName])
    }
    let (kept, changes) = try await before.compare(
      with: RoutingSettings(of: clusters[side], importedFrom: plan.export), of: plan.topology,
      consumed: Set(host.usage.flatMap(\.consumed)), dropping: plan.droppingDeadLetters,
      isBack: isBack)
    let isEdited = plan.script?.hasEditedFiles == true
    var differences = kept
    // The proposal does not describe what edited files create.
    if queues.allSatisfy({ $0.expected == $0.found }), !isBack, !isEdited {
      let proposal = plan.topology.proposal
      differences += try await clusters[side].differences(of: proposal.queues, from: proposal)
    }
    host.note { record, _ in
      record.queues = queues
      record.differences = differences
      record.changes = isEdited ? changes : []
    }
  }
}

extension RehearsalPlan {
  /// How long a check may wait: longer than any fault, and than the move of the backlog.
  fileprivate var patience: Duration {
    let backlog = max(input.backlog, (load?.streams.map(\.backlog).max() ?? 0) / 4)
    return .seconds(75) + old.plan.cluster.netTick * 3 + .milliseconds(50) * backlog
  }

  /// Consumers that bind their queues would repair a binding that the script has dropped, so those
  /// of the first run do not. A fault can lose a classic queue's dead letters without any
  /// migration, so consumers reject nothing in such a run.
  fileprivate func clients(
    for injection: Injection?, on clusters: RehearsalClusters, behind host: ApplicationHost
  ) async throws -> any RehearsalClients {
    guard let load else { return ApplicationClients(host, on: clusters, plan: recorded) }
    var ports: [ClientOrders.Side: GeneratedClients.Ports] = [:]
    for side in clusters.sides {
      let nodes = clusters.nodes(of: side)
      ports[side] = try await (host.listen(for: 0, nodes: nodes), host.listen(for: 1, nodes: nodes))
    }
    let habits = LoadState.Habits(
      redeclares: tested.conversionRelease.has(.relaxedRedeclaration), rebinds: injection != nil,
      rejects: injection == nil || injection?.kind == .back, user: clusters.credentials.user)
    return GeneratedClients(
      load, habits: habits, ports: ports, nodes: tested.nodes, login: clusters.credentials,
      host: host)
  }
}
