import Execution
import CanonicalJSON
import ArgumentParser
import Planning
@testable import Nightly
import Requests

// No test is declared in this file, because StoatCLI has a type named `Test`.
@testable import StoatCLI

private var silence: Notices { Notices { _ in } }

func resolvedMatrix(
  at path: String
) async throws -> (file: NightlyFile, cells: [RunnableCell], skipped: [String]) {
  let matrix = try await ResolvedMatrix(path: path, notices: silence)
  return (matrix.file, matrix.cells, matrix.skipped)
}

func optionsOfCompare() throws -> [MatrixOption] { try Compare.declaredOptions() }
func optionsOfExplore() throws -> [MatrixOption] { try Explore.declaredOptions() }

extension ParsableCommand {
  fileprivate static func declaredOptions() throws -> [MatrixOption] {
    let help = try JSONReader(JSONValue(parsing: _dumpHelp()), path: "help")
    var found: [MatrixOption] = []
    for argument in try help.object("command").array("arguments") {
      let name = try MatrixValue.optionName(argument.object("preferredName").string("name"))
      if name == "help" || name == "version" { continue }
      var form = MatrixOption.Form.single
      if try argument.bool("isRepeating") { form = .repeatable }
      if try argument.string("kind") == "flag" { form = .flag }
      let completions = try argument.optional("completionKind")?.members() ?? []
      let isPath = completions.contains { $0.name == "file" || $0.name == "directory" }
      found.append(MatrixOption(name, form, isPath: isPath))
    }
    return found
  }
}

/// The spec that `stoat compare` makes of these arguments.
func specOfCompare(_ arguments: [String]) async throws -> RunSpec {
  let input = try Compare.parse(arguments).input
  let system = try await input.system.resolved(notices: silence)
  let requests = try input.requests(
    seeds: [input.plan.seed], repetitions: 1, on: system, words: arguments, notices: silence)
  return requests[0].spec
}

/// Resolves the options of `stoat simulate`, which has no dry run.
func planSimulation(_ arguments: [String]) async throws {
  let command = try Simulate.parse(arguments)
  let input = try SimulationInput(
    plan: command.plan.input, plantBug: command.plantBug, loseDisk: command.loseDisk,
    compare: command.compare)
  _ = try await input.runner(jobs: command.jobs, notices: silence)
}
