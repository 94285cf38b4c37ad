import Environment
package import Harness
package import Judging
import Operations

/// Which replication rules some runs exercised, and what they left out.
package struct RuleCoverage: Hashable, Sendable {
  /// One for each rule that a run aimed at or reached.
  package let rules: [RuleExercise]
  /// The scenarios of the suite that could not run, each with the reason.
  package let omissions: [String]

  /// The names of the rules that a run violated.
  private var violated: [String] = []

  /// With `isWhole`, no other run can exercise a rule of quorum queues, so all of them count.
  package init(_ exercises: [RuleExercise], omissions: [String], isWhole: Bool = true) {
    let countsAll = isWhole && !(exercises.isEmpty && omissions.isEmpty)
    self.omissions = omissions.uniqued()
    rules = ReplicationRule.allCases.compactMap { rule in
      let own = exercises.filter { $0.rule == rule }
      if own.isEmpty, countsAll, rule.queueType == .quorum {
        return RuleExercise(rule, queues: 0, detail: "no run aimed at the situation")
      }
      var total = own.first { $0.queues > 0 } ?? own.first
      total?.queues = own.reduce(0) { $0 &+ $1.queues }
      return total
    }
  }

  package init(of runs: [RunResult]) {
    let settings = runs.flatMap(\.environment).filter { $0.name == EnvironmentSetting.leftOut }
    self.init(
      runs.flatMap(\.timeline.exercises), omissions: settings.map(\.value),
      isWhole: Set(runs.map(\.schedule.name)).count > 1)
    let results = runs.flatMap { ClaimResult.all(in: CompareResult(run: $0)) }
    violated = results.filter { $0.claim.isRule && $0.status == .violated }.map(\.claim.name)
      .uniqued()
  }

  /// The count, and everything that is missing.
  package var sentences: [String] {
    let missed = rules.filter { $0.queues == 0 }
    let count =
      "Exercised \(rules.count - missed.count) of "
      + Readable.counted(rules.count, "replication rule") + "."
    let parts = omissions.compactMap { $0.cut(atFirst: ":") }
    let left = parts.grouped(by: \.after).map {
      "Left out \(Readable.list($0.map(\.before))):\($0[0].after)."
    }
    let reasons = missed.grouped(by: \.detail).map { same in
      "Not exercised, because \(same[0].detail): "
        + same.map(\.rule.rawValue).joined(separator: ", ") + "."
    }
    let broken = violated.isEmpty ? [] : ["Violated: \(violated.joined(separator: ", "))."]
    return ((rules.isEmpty ? [] : [count]) + broken + reasons + left).map {
      Readable.printable($0)
    }
  }

  var section: Block {
    let rows = rules.map { exercise -> [RichText] in
      let isReached = exercise.queues > 0
      let kind = exercise.rule.queueType.displayName
      let result = isReached ? Readable.counted(exercise.queues, kind + " queue") : "not exercised"
      return [
        .text(Readable.sentence(exercise.rule.statement)),
        .text(result).toned(isReached ? .plain : .doubtful), .text(exercise.detail),
      ]
    }
    let table = DataTable("", [.text("rule"), "exercised in", .text("evidence")], rows: rows)
    return .section("Replication rules", [.text(sentences.joined(separator: " ")), .table(table)])
  }
}
