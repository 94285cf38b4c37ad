import Diagnosis
import Capabilities
import Execution
import Planning
import Program
import Environment
import Harness
import Judging
import Requests
import Operations
import Scenarios
import Systems

/// Turns the combinations of a matrix into cells, by the rules of `stoat compare`.
struct CellBuilder {
  /// A system, and what a plan needs of its machine.
  private struct Needs: Hashable {
    var system: SystemSpec
    var changesClocks: Bool
    var disordersPackets: Bool
    var mountsDisks: Bool
  }

  /// Fault times depend on the seed, so each cell is checked with several.
  private let seeds: [UInt64]
  private let isDryRun: Bool
  private let notices: Notices
  /// Looking for a RabbitMQ or a tool starts processes, so each is looked for once.
  private var systems: [SystemSpec: ResolvedSystem] = [:]
  private var surveys: [SystemSpec: ResolvedSystem] = [:]
  private var stableIDs: Set<CellID> = []
  private var shortfalls: [Needs: CommandFailure?] = [:]

  init(seeds: NightlyFile.Seeds?, isDryRun: Bool, notices: Notices) {
    self.isDryRun = isDryRun
    self.notices = notices
    if case .fixed(let fixed)? = seeds {
      self.seeds = Array(fixed.prefix(10))
    } else {
      self.seeds = [1, 2, 3]
    }
  }

  /// The cell without its label, or one per queue type for an application; throws if it cannot run.
  mutating func cells(of combination: MatrixCombination) async throws -> [RunnableCell] {
    var input = try ComparisonInput(combination.assignments)
    var system = try await resolve(input.system)
    if try input.plan.usesSuite {
      if surveys[system.spec] == nil {
        surveys[system.spec] = await system.surveyed(isDryRun: isDryRun)
      }
      system = surveys[system.spec] ?? system
    }
    input.plan.seed = seeds[0]
    input.checksLiveness = system.capabilities.supports(.inspection)
    input.prefersTraces = true
    let flags: [String] = input.checksLiveness ? ["--check-liveness"] : []
    let templates = try RunTemplate.all(input, on: system, notices: notices)
    let words = QueueOptionSecrets.hidden(in: combination.arguments) + flags
    let prefix =
      input.system.reproductionPrefix(for: system.spec) + "\(ProgramName.quoted) compare "
    var cells: [RunnableCell] = []
    for template in templates {
      var settings = combination.settings
      if templates.count > 1 {
        settings.removeAll { $0.name == "kinds" }
        settings.append(Cell.Setting("kinds", template.options.kinds[0].displayName))
      }
      let own = words + (template.options.claimsTraces ? ["--trace"] : [])
      let cell = try cell(of: template, settings: settings, prefix: prefix, words: own)
      try await check(
        cell.job(seeds[0]).spec.plan, on: system,
        isOptional: combination["scenario"]?.isOptional == true)
      cells.append(cell)
    }
    return cells
  }

  private mutating func cell(
    of template: RunTemplate, settings: [Cell.Setting], prefix: String, words: [String]
  ) throws -> RunnableCell {
    let makeJob: @Sendable (UInt64) throws -> RunRequest = { seed in
      var again = Reproduction(arguments: words, isPlan: true)
      again.add("--seed", "\(seed)")
      return try template.request(seed: seed, reproduce: prefix + again.text + template.selector)
    }
    let jobs = try seeds.map { try makeJob($0) }
    var settings = settings
    if !settings.contains(where: { $0.name == "scenario" }) {
      settings.append(Cell.Setting("scenario", template.options.scenario.name))
    }
    func id(_ hosts: CellID.Hosts) -> CellID {
      CellID(
        of: jobs[0].spec, settings: settings, expectation: jobs[0].expectation?.text, hosts: hosts)
    }
    var cell = Cell(id: id(.inFull), label: "", settings: settings)
    if jobs[0].spec.system.hosts != nil {
      let anonymous = id(.anonymous)
      cell.stableID = stableIDs.insert(anonymous).inserted ? anonymous : id(.asWritten)
    }
    return RunnableCell(cell, job: makeJob)
  }

  private mutating func resolve(_ input: SystemInput) async throws -> ResolvedSystem {
    let spec = try await input.spec(notices: notices)
    if !spec.addresses.isEmpty, input.system.lowercased() == "embedded" {
      throw CommandFailure.usage(
        "--system embedded conflicts with an attached cluster: remove attach and attach-file, and "
          + "unset \(AttachedBrokers.variable)")
    }
    if let known = systems[spec] { return known }
    let system = try await spec.resolved()
    systems[spec] = system
    return system
  }

  /// A dry run only warns about what this machine lacks, unless the night would skip the cell.
  private mutating func check(_ plan: TestPlan, on system: ResolvedSystem, isOptional: Bool)
    async throws
  {
    if isOptional, !plan.exercises.isEmpty { try SuiteOmission.requireSteps(of: plan, on: system) }
    try system.requireSupport(of: plan)
    let needs = Needs(
      system: system.spec, changesClocks: plan.schedule.changesClocks,
      disordersPackets: plan.schedule.disordersPackets,
      mountsDisks: plan.schedule.needsFaultFileSystem)
    if shortfalls[needs] == nil {
      shortfalls[needs] = .some(try await system.shortfall(for: [plan]))
    }
    guard let lack = shortfalls[needs] ?? nil else { return }
    if !isDryRun || (isOptional && !system.lacksInstallation) { throw lack }
    notices.warn([lack.message])
  }
}
