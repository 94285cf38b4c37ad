import Hosts
import TestNeeds
import TestSupport
import Testing

@Suite(.needs(.rabbitMQ)) struct MutantTests {
  @Test(
    .enabled(
      if: LocalHost().isDirectory(TestedRabbitMQ.home(of: "4.2.5")),
      "needs RabbitMQ 4.2.5, which make test installs with micromamba"))
  func aScenarioCatchesBugsInRaft() async throws {
    let mutants = [
      "vote_ignores_log", "minority_elects", "leader_commits_alone", "term_not_stored",
      "new_leader_assumes_match",
    ]
    try await expectProgram(
      "Tests/Mutants/hunt.py", ["quorum", "--scenario", "deposed-leader", "--mutant"] + mutants,
      prints: "ok: caught 5 of 5")
  }
}
