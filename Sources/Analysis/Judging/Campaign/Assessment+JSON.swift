package import CanonicalJSON
import Environment
import Harness

extension Assessment {
  /// assessment.json. It names the directories of its runs, which `load` reads.
  package static func codec(loading load: @escaping @Sendable (String) throws -> CompareResult)
    -> JSONCodec<Self>
  {
    let run = JSONCodec<CompareResult>.converted(.string, expected: "the name of a run directory") {
      $0.run.identity.directory.lastPathName
    } read: {
      $0.contains(byte: "/") || $0.hasBytePrefix(".") ? nil : try load($0)
    }
    return .object { field in
      let name = "stoat-assessment"
      _ = try field("format", { _ in name }, .string.requiring("\"\(name)\"") { $0 == name })
      let version = try field("version", \.formatVersion, .integer(in: 1...4))
      try field.derived("verdict", \.verdict.rawValue, .string, from: "the runs")
      let migration = try field("migration", \.migration, .record)
      var assessment = try Assessment(
        plan: field("plan", \.plan, .record),
        scenarios: field("scenarios", \.scenarios, .list(scenario(run))),
        budget: field("budget_ns", \.budget, .duration))
      (assessment.formatVersion, assessment.migration) = (version, migration)
      assessment.elapsed = try field("elapsed_ns", \.elapsed, .duration)
      assessment.command = try field("command", \.command, .string)
      assessment.continuation = try field(
        "continue_with", \.continuation, .optional(.string), omitting: nil)
      assessment.isRabbitMQ = try field("is_rabbitmq", \.isRabbitMQ, .bool)
      assessment.systemName = try field("system", \.systemName, .optional(.string))
      assessment.isPaired = try field("paired", \.isPaired, .bool, ifMissing: false)
      return assessment
    }
  }

  private static func scenario(_ run: JSONCodec<CompareResult>) -> JSONCodec<AssessedScenario> {
    .object { field in
      let name = try field("name", \.name, .string)
      let role = JSONCodec<AssessedScenario.Role>.converted(.string) {
        $0 == .baseline ? "baseline" : $0 == .fault ? "fault" : "bug"
      } read: {
        $0 == "bug"
          ? KnownBug.all.first { $0.scenario == name }.map { .bug($0) }
          : ["baseline": .baseline, "fault": .fault][$0]
      }
      var scenario = try AssessedScenario(
        name: name, title: field("title", \.title, .string), role: field("role", \.role, role),
        exclusion: field("excluded_because", \.exclusion, .optional(.string)))
      scenario.isChosen = try field("chosen", \.isChosen, .bool)
      scenario.testsGroups = try field("tests_groups", \.testsGroups, .bool)
      scenario.results = try field("runs", \.results, .list(run))
      scenario.unfinished = try field("unfinished", \.unfinished, .list(unfinished))
      scenario.plan = try field("plan", \.plan, .optional(.record))
      scenario.targetPlan = try field("target_plan", \.targetPlan, .optional(.record))
      return scenario
    }
  }

  private static let unfinished = JSONCodec<UnfinishedRun>.object { field in
    try UnfinishedRun(
      schedule: field("scenario", \.schedule, .string), seed: field("seed", \.seed, .hex),
      state: field("state", \.state, .choice), reason: field("reason", \.reason, .string))
  }
}
