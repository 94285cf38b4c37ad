import Campaign
import Nightly

// No test is declared in this file, because StoatCLI has a type named `Test`.
@testable import StoatCLI

func resolvedMatrix(
  at path: String
) async throws -> (file: NightlyFile, cells: [RunnableCell], skipped: [String]) {
  let matrix = try await ResolvedMatrix(path: path)
  return (matrix.file, matrix.cells, matrix.skipped)
}

func optionsOfCompare() throws -> [MatrixOption] { try Compare.matrixOptions() }

/// The spec that `stoat compare` makes of these arguments.
func specOfCompare(_ arguments: [String]) async throws -> RunSpec {
  let command = try Compare.ofCell(arguments)
  let system = try command.system.spec()
  let (seed, kinds) = (command.plan.seed.value, try await system.availableKinds())
  let template = try JobTemplate(
    command, scenario: command.plan.schedule, seed: seed, on: system, available: kinds)
  return try template.job(seed: seed, reproduce: "").spec
}
