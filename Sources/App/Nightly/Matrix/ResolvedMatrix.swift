import Execution
import Scenarios
import Program
import Environment
package import Requests

/// A nightly file whose cells have all passed the checks of `stoat compare`. Nothing is started.
package struct ResolvedMatrix {
  package let file: NightlyFile
  /// In the order of the file, without duplicates and without the canary.
  package let cells: [RunnableCell]
  package let canary: RunnableCell
  /// The cells of `all` or the suite that cannot run, each with the reason.
  package let skipped: [String]

  package init(path: String, isDryRun: Bool = false, notices: Notices) async throws {
    let (file, combinations) = try Self.read(path)
    var builder = CellBuilder(seeds: file.seeds, isDryRun: isDryRun, notices: notices)
    var cells: [RunnableCell] = []
    var origins: [[Cell.Setting]] = []
    var ids: Set<CellID> = []
    var runnable: Set<[Cell.Setting]> = []
    var failures: [CellFailure] = []
    for combination in combinations {
      do {
        cells += try await builder.cells(of: combination).filter { ids.insert($0.cell.id).inserted }
        origins += repeatElement(
          combination.settingsBesidesScenario, count: cells.count - origins.count)
        runnable.insert(combination.settingsBesidesScenario)
      } catch {
        let cause = combination.hasStrayURI ? Self.withoutPasswords(error) : CommandFailure(error)
        let failure = CellFailure(combination: combination, cause: cause)
        guard combination["scenario"]?.isOptional == true else {
          throw await failure.located(in: file, among: combinations, builder)
        }
        failures.append(failure)
      }
    }
    // If no scenario can run with a set of options, the options are at fault.
    for failure in failures where !runnable.contains(failure.combination.settingsBesidesScenario) {
      throw await failure.located(in: file, among: combinations, builder)
    }
    let labels = CellLabels.labels(of: cells.map(\.cell))
    for place in cells.indices {
      cells[place].cell.label = labels[place]
      let beside = failures.filter { $0.combination.settingsBesidesScenario == origins[place] }
      cells[place].job = {
        [job = cells[place].job, omissions = beside.compactMap(\.omission)] seed in
        var request = try job(seed)
        request.settings += omissions.map(\.setting)
        return request
      }
    }
    for warning in file.unmatchedAcceptances(among: cells.map(\.cell)) {
      notices.show("warning: \(warning)")
    }
    self.file = file
    self.cells = cells
    canary = try Canary.cell()
    skipped = failures.map { failure -> String in
      let label = CellLabels.label(of: failure.combination.distinctions(among: combinations))
      return "\(label): \(failure.cause.message)"
    }
  }

  /// Checks the file and the names of its options, but not whether its cells can run here.
  package static func read(
    _ path: String
  ) throws -> (file: NightlyFile, combinations: [MatrixCombination]) {
    do {
      let file = try NightlyFile(reading: path)
      return (file, try file.combinations(options: MatrixOption.ofCompare))
    } catch {
      throw withoutPasswords(error)
    }
  }

  /// An error may quote a misplaced URI.
  private static func withoutPasswords(_ error: any Error) -> CommandFailure {
    let failure = CommandFailure(error)
    return CommandFailure(failure.status, Passwords.hidden(in: failure.message))
  }
}

/// Why a combination cannot run.
private struct CellFailure {
  let combination: MatrixCombination
  let cause: CommandFailure

  var omission: SuiteOmission? {
    guard let name = combination["scenario"]?.text, ScenarioLibrary.suite.contains(name) else {
      return nil
    }
    return SuiteOmission(name, because: cause)
  }

  func located(in file: NightlyFile, among all: [MatrixCombination], _ builder: CellBuilder) async
    -> CommandFailure
  {
    var problem = cause.message
    let distinctions = combination.distinctions(among: all)
    if !distinctions.isEmpty {
      let entry = distinctions.map { setting -> String in
        let value = setting.value.contains(byte: ",") ? "[\(setting.value)]" : setting.value
        return "\(setting.name): \(value)"
      }
      problem = "cell {\(entry.joined(separator: ", "))}: \(problem)"
      if cause.status != ExitStatus.corrupt { problem += "; to skip this cell, add it to exclude" }
    }
    let isMissing = cause.status == ExitStatus.unavailable
    return file.failure(
      at: await culprit(builder)?.line, problem,
      status: isMissing ? cause.status : ExitStatus.corrupt)
  }

  /// Checks the cell again without each value. The culprit is the first without which the cell can
  /// run, or else fails differently. Most checks depend on the scenario and the system, so those
  /// come last.
  private func culprit(_ builder: CellBuilder) async -> MatrixValue? {
    var builder = builder
    var changing: MatrixValue?
    let options = combination.values.filter { $0.name != "scenario" && $0.name != "system" }
    for value in options + combination.values.filter({ $0.name == "scenario" }) {
      do {
        _ = try await builder.cells(of: combination.removing(value.name))
        return value
      } catch {
        let message = Passwords.hidden(in: CommandFailure(error).message)
        if message != Passwords.hidden(in: cause.message) { changing = changing ?? value }
      }
    }
    return changing ?? combination["system"] ?? combination.values.last
  }
}

extension MatrixCombination {
  /// The options without credentials.
  var settings: [Cell.Setting] { values.map { Cell.Setting($0.name, $0.shown) } }

  /// The errors of `attach` quote no URI, but they show examples of one.
  fileprivate var hasStrayURI: Bool {
    let items: [String] = values.filter { $0.name != "attach" }.flatMap { $0.items }
    return items.contains { $0.contains("://") }
  }

  fileprivate var settingsBesidesScenario: [Cell.Setting] {
    settings.filter { $0.name != "scenario" }
  }

  /// The settings that not every combination has.
  fileprivate func distinctions(among all: [MatrixCombination]) -> [Cell.Setting] {
    let differing = values.filter { value in all.contains { $0[value.name]?.items != value.items } }
    return differing.map { Cell.Setting($0.name, $0.shown) }
  }
}
