import Hosts
import TestNeeds
import TestSupport
import Testing

@Suite(.needs(.rabbitMQ)) struct MutantTests {
  @Test(
    .enabled(
      if: LocalHost().isDirectory(TestedRabbitMQ.home(of: "4.2.5")),
      "needs RabbitMQ 4.2.5, which make test-all installs with micromamba"))
  func aScenarioCatchesBugsInRaft() async throws {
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
