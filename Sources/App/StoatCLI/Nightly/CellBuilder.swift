import Execution
import Planning
import Program
import Environment
import Harness
import Judging
import Nightly
import Operations
import Scenarios
import Systems

/// Turns the combinations of a matrix into cells, through the options of `stoat compare`.
struct CellBuilder {
  private struct Installation: Hashable {
    var system: SystemSpec
    var kinds: [QueueKind]
    var changesClocks: Bool
    var disordersPackets: Bool
  }

  /// Fault times depend on the seed, so each cell is checked with several.
  private let seeds: [UInt64]
  /// Looking for a RabbitMQ starts processes, so each is looked for once.
  private var availableKinds: [SystemSpec: [QueueKind]] = [:]
  private var checked: Set<Installation> = []

  init(seeds: NightlyFile.Seeds?) {
    if case .fixed(let fixed)? = seeds {
      self.seeds = Array(fixed.prefix(10))
    } else {
      self.seeds = [1, 2, 3]
    }
  }

  /// The cell without its label, or one per queue type for an application; throws if it cannot run.
  mutating func cells(of combination: MatrixCombination) async throws -> [RunnableCell] {
    var command = try Compare.ofCell(combination.arguments)
    let system = try await command.system.spec()
    if system.broker == .attached, command.system.system.lowercased() == "embedded" {
      throw CommandFailure.usage(
        "--system embedded conflicts with an attached cluster: remove attach and attach-file, and "
          + "unset \(AttachedBrokers.variable)")
    }
    command.checkLiveness = system.isObservable
    let flags: [String] = command.checkLiveness ? ["--check-liveness"] : []
    let available = try await kinds(of: system)
    let templates = try RunTemplate.all(
      command, scenario: command.plan.schedule, seed: seeds[0], on: system, available: available)
    let words = QueueOptionSecrets.hidden(in: combination.arguments) + flags
    let prefix = command.system.reproductionPrefix(for: system) + "\(ProgramName.quoted) compare "
    var cells: [RunnableCell] = []
    for template in templates {
      var settings = combination.settings
      if templates.count > 1 {
        settings.removeAll { $0.name == "kinds" }
        settings.append(Cell.Setting("kinds", template.options.kinds[0].displayName))
      }
      cells.append(
        try await cell(of: template, on: system, settings: settings, prefix: prefix, words: words))
    }
    return cells
  }

  private mutating func cell(
    of template: RunTemplate, on system: SystemSpec, settings: [Cell.Setting], prefix: String,
    words: [String]
  ) async throws -> RunnableCell {
    let makeJob: @Sendable (UInt64) throws -> RunRequest = { seed in
      var again = Reproduction(arguments: words, isPlan: true)
      again.add("--seed", "\(seed)")
      return try template.job(seed: seed, reproduce: prefix + again.text + template.selector)
    }
    let jobs = try seeds.map { try makeJob($0) }
    let plan = jobs[0].spec.plan
    try system.checkSupport(of: plan)
    let installation = Installation(
      system: system, kinds: template.options.kinds, changesClocks: plan.schedule.changesClocks,
      disordersPackets: plan.schedule.disordersPackets)
    if !checked.contains(installation) {
      try await system.checkInstallation(for: plan)
      checked.insert(installation)
    }
    var settings = settings
    if !settings.contains(where: { $0.name == "scenario" }) {
      settings.append(Cell.Setting("scenario", template.options.scenario.name))
    }
    let id = CellID(of: jobs[0].spec, settings: settings, expectation: jobs[0].expectation?.text)
    return RunnableCell(Cell(id: id, label: "", settings: settings), job: makeJob)
  }

  private mutating func kinds(of system: SystemSpec) async throws -> [QueueKind] {
    if let known = availableKinds[system] { return known }
    let found = try await system.availableKinds()
    availableKinds[system] = found
    return found
  }
}
