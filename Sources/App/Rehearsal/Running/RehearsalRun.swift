import Configurations
import Environment
import Features
import Harness
import Operations
import Planning
import Procedures
import Program
import Report
import SystemControl
import Systems

/// One run of a rehearsal on clusters that have booted: load, steps, drain and final checks.
struct RehearsalRun {

  /// Longer than a retry queue and a repeated dead letter take together.
  private static let drainPatience = Duration.seconds(30)

  let plan: RehearsalPlan
  let injection: Injection?
  let old: RabbitMQSystem
  /// Nil for a migration in place.
  let new: RabbitMQSystem?
  let recorder: RehearsalRecorder
  let observe: @Sendable (Rehearser.Event) -> Void
  private var orders = ClientOrders()
  private var step = ""
  private let fault: StepFault?

  init(
    _ plan: RehearsalPlan, injection: Injection?, old: RabbitMQSystem, new: RabbitMQSystem?,
    recorder: RehearsalRecorder, observe: @escaping @Sendable (Rehearser.Event) -> Void
  ) {
    (self.plan, self.injection, self.old, self.new) = (plan, injection, old, new)
    (self.recorder, self.observe) = (recorder, observe)
    fault = StepFault(injection, in: plan, recorder: recorder)
  }

  /// The script's output and that of the user's programs go to `directory`.
  mutating func execute(script: String, directory: String) async throws {
    let login = old.credentials
    let clusters = ClusterAddresses(
      old: old.nodes.map(old.endpoint), new: new.map { $0.nodes.map($0.endpoint) } ?? [],
      login: login)
    let uris = clusters.old.map { "amqp://\(login.user):\(login.password)@\($0.host):\($0.port)" }
    for definitions in plan.export.imports(addresses: uris) {
      try await old.importDefinitions(definitions)
    }
    let session = try ScriptSession(
      script: script, log: directory + "/script.log", uris: uris, token: old.processes.token,
      patience: patience)
    try session.connect(.old, to: old)
    if let new { try session.connect(.new, to: new) }
    let clients = try plan.clients(
      on: clusters, token: old.processes.token, directory: directory, recorder: recorder)
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { await clients.serve() }
      group.addTask { [fault, old, new] in await fault?.run(old: old, shovelsOn: new ?? old) }
      defer { group.cancelAll() }
      do {
        try await migrate(in: session, with: clients)
      } catch {
        await clients.close()
        throw error
      }
      await clients.close()
    }
  }

  private mutating func migrate(in session: ScriptSession, with clients: any RehearsalClients)
    async throws
  {
    try await clients.start()
    try await Task.sleep(for: .seconds(3))
    let isComplete = try await performSteps(in: session, with: clients)
    enter("after")
    // A binding that the steps have dropped shows only under further load.
    try await Task.sleep(for: .seconds(5))
    try await drain(clients)
    if isComplete { try await checkQueues() }
  }

  private mutating func enter(_ step: String) {
    if step == self.step { return }
    self.step = step
    recorder.record(.step, step)
    observe(.step(step))
  }

  /// How long a check may wait: longer than any fault, and than the move of the backlog.
  private var patience: Duration {
    .seconds(75) + plan.old.plan.cluster.netTick * 3 + .milliseconds(50) * plan.input.backlog
  }

  private var lastStep: String? { plan.lastStep(with: injection) }

  /// Returns whether the script did what it was asked to.
  private mutating func performSteps(in session: ScriptSession, with clients: any RehearsalClients)
    async throws -> Bool
  {
    let forward = lastStep.map { ["--until", $0] } ?? []
    var failure = try await run(session, forward, clients)
    // After a fault, the script is resumed once in each step.
    var resumed: Set<String> = []
    while let reason = failure, fault?.hasBegun == true, resumed.insert(step).inserted {
      recorder.record(.note, "The script stopped in the step \(step), and was resumed: \(reason)")
      failure = try await run(session, forward, clients)
    }
    if let failure {
      recorder.record(.problem, "the step \(step) failed: \(failure)")
    } else if injection?.kind != .back {
      if let injection, fault?.hasBegun == false {
        recorder.record(.doubt, "the script never began the step \(injection.step)")
      }
      return true
    }
    // After a failure too, so that the account can tell stranded messages from lost ones.
    guard let reason = try await run(session, ["--back"], clients) else { return failure == nil }
    recorder.record(.problem, "the way back failed: \(reason)")
    return false
  }

  /// Returns once the script has ended and the cluster has recovered from any fault.
  private mutating func run(
    _ session: ScriptSession, _ arguments: [String], _ clients: any RehearsalClients
  )
    async throws -> String?
  {
    let failure = try await session.run(arguments) { words in
      try await answer(words.first ?? "", Array(words.dropFirst()), session, clients)
    }
    fault?.note(step: nil)
    try await fault?.awaitRecovery()
    return failure
  }

  /// One call of the script's hook.
  private mutating func answer(
    _ name: String, _ arguments: [String], _ session: ScriptSession, _ clients: any RehearsalClients
  ) async throws {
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
      try await upgrade(arguments[0], to: arguments[1])
      return try session.connect(.old, to: old)
    }
    orders.follow(action, arguments)
    try await clients.obey(orders)
  }

  private func upgrade(_ name: String, to version: String) async throws {
    guard let node = old.layout.node(named: name),
      let installation = plan.upgrades.first(where: { $0.version == version })
    else { throw CommandFailure.usage("the script asked to upgrade \(name) to \(version)") }
    try await old.shutDown(node)
    try await old.choose(installation, for: node, adding: plan.settings(on: installation.release))
    try await old.launch(node)
    try await old.awaitBoot(node) { [recorder] in recorder.record(.note, $0) }
  }

  private func drain(_ clients: any RehearsalClients) async throws {
    observe(.step("drain"))
    recorder.record(.drain)
    try await clients.drain(after: orders)
    while recorder.outstanding > 0, recorder.idleTime < Self.drainPatience {
      try await Task.sleep(for: .milliseconds(100))
    }
    // Duplicates may still be on their way, and counts are a few seconds old.
    let followed = Set(plan.flow.places)
    var held = 0
    repeat {
      try await Task.sleep(for: .seconds(1))
      let queues = try await old.listQueues() + (new?.listQueues() ?? [])
      held = queues.filter {
        followed.contains($0.place) || Procedure.isHoldingQueue($0.name)
      }
      .reduce(0) { $0 + ($1.messages ?? 1) }
    } while held > 0 && recorder.idleTime < Self.drainPatience + .seconds(10)
    recorder.record(.end, message: held)
  }

  /// Asks the nodes themselves, not the script.
  private func checkQueues() async throws {
    let isBack = injection?.kind == .back
    let system = isBack ? old : new ?? old
    let listed = try await system.listQueues()
    let types = Dictionary(listed.map { ($0.place, $0.type) }) { first, _ in first }
    var problems = listed.filter { Procedure.isHoldingQueue($0.name) }.map {
      "the holding queue \($0.place.label) was left"
    }
    // A run that ends early may end between two steps that need holding queues.
    if !isBack, let lastStep, lastStep != plan.tested.lastMove { problems = [] }
    for queue in plan.topology.queues where !queue.isTemporary {
      let wanted = queue.moves && !isBack ? "quorum" : queue.declaredType
      let found = types[MessageFlow.Place(vhost: queue.vhost, name: queue.name)]
      if found == wanted { continue }
      let state = found.map { "is a \($0) queue instead of a \(wanted) queue" } ?? "is missing"
      problems.append("the queue \(queue.label) \(state)")
    }
    // The proposal does not describe what edited files create.
    if problems.isEmpty, !isBack, plan.script?.hasEditedFiles != true {
      let proposal = plan.topology.proposal
      problems = try await system.differences(of: proposal.queues, from: proposal)
    }
    for problem in problems.prefix(10) { recorder.record(.problem, problem) }
  }
}

extension ListedQueue {
  fileprivate var place: MessageFlow.Place { MessageFlow.Place(vhost: vhost, name: name) }
}
