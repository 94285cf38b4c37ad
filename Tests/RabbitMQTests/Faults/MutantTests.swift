import Hosts
import TestNeeds
import TestSupport
import Testing

private let needsMutatedVersion = ConditionTrait.enabled(
  if: LocalHost().isDirectory(TestedRabbitMQ.home(of: "4.2.5")),
  "needs RabbitMQ 4.2.5, which make test-all installs with micromamba")

@Suite(.needs(.rabbitMQ), needsMutatedVersion) struct MutantTests {
  /// The seed draws cancels, resubscriptions, discards and dead letters; after a change to the
  /// behaviours, another may be needed. One miss is allowed, since a catch depends on timing.
  @Test func aGeneratedCellCatchesBugsThatRabbitMQHad() async throws {
    let mutants = [
      "rejected_dead_lettered_in_reverse", "delivery_after_cancel_crashes",
      "reject_after_cancel_ignored",
    ]
    let night = ["--night", "--cell", "generated", "--seed", "3", "--percent", "66"]
    let file = ["--file", ProjectFiles.root + "/Tests/Mutants/fixed_bugs.erl"]
    try await expectProgram(
      "Tests/Mutants/hunt.py", ["quorum"] + night + file + ["--mutant"] + mutants,
      prints: "ok: caught")
  }

  @Test func aStormFindsTheBrokenStepOfABugInRaft() async throws {
    try await expectProgram("Tests/Mutants/storm.py", prints: "ok: caught")
  }

  @Test func aScenarioCatchesBugsInRaft() async throws {
    let mutants = [
      "vote_ignores_log", "minority_elects", "leader_commits_alone", "term_not_stored",
      "new_leader_assumes_match",
    ]
    // The second run happens only if the first missed a situation, as it can on a busy machine.
    let scenarios = ["--scenario", "deposed-leader", "deposed-leader"]
    try await expectProgram(
      "Tests/Mutants/hunt.py", ["quorum"] + scenarios + ["--mutant"] + mutants,
      prints: "ok: caught 5 of 5")
  }
}
