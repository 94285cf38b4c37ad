import Harness
import Nightly
import Operations
import Planning
import TestNeeds
import TestSupport
import Testing

@testable import Execution
@testable import Program

/// The workload `generated` with other options, and in the default night.
@Suite(.needs(.processes)) struct GeneratedOptionsTests {
  private func plan(_ options: String) async throws -> TestPlan {
    let line = "--system simulated --scenario generated " + options
    return try await specOfCompare(line.split(separator: " ").map(String.init)).plan
  }

  private func behaviours(of plan: TestPlan) -> Set<String> {
    Set(plan.queues.compactMap(\.usage).flatMap(\.behaviours).map(\.name))
  }

  @Test func aSmallDistributionBufferIsStoredAndNeedsRabbitMQ() async throws {
    let text = try ProjectFiles.text("Tests/Fixtures/distribution-buffer-1.json")
    let stored = try TestPlan(parsing: text)
    #expect(stored.cluster.distributionBuffer == DistributionBuffer(kibibytes: 32))
    #expect(try TestPlan(parsing: stored.canonicalText) == stored)
    let directory = try ScratchDirectory()
    let path = try directory.write(
      "night.yaml", "options: {system: embedded, scenario: busy-links}")
    let failure = await #expect(throws: CommandFailure.self) { try await resolvedMatrix(at: path) }
    #expect(failure?.message.contains("distribution-buffer-kib") == true)
  }

  @Test func theControlRunOutlastsTheDelayOfLateConsumers() async throws {
    let line = "--system simulated --scenario generated --set late-consumers-ns=12s"
    let spec = try await specOfCompare(line.split(separator: " ").map(String.init))
    #expect(spec.control?.load == .seconds(16))
  }

  @Test(arguments: [
    ("--set max-lenght=3", "max-length"), ("--set auto-ack=1 --set discards=9", "discards"),
    ("--set multiple-acks=9 --auto-ack", "auto-ack"),
    ("--set unconfirmed-publishers=3 --resend", "resends"),
    ("--set max-length=3 --prefetch 0", "prefetch"), ("--queue-types stream", "stream"),
    ("--producers 1", "publishers-per-node"), ("--consumers 2", "consumers-per-node"),
    ("--app true --queue-types quorum", "--app"),
  ])
  func conflictingOptionsAreRefused(options: String, hint: String) async {
    let failure = await #expect(throws: CommandFailure.self) { _ = try await plan(options) }
    #expect(failure?.status == ExitStatus.usage)
    #expect(failure?.message.contains(hint) == true, "\(failure?.message ?? "")")
  }

  @Test(arguments: [
    ("--auto-ack", ["discards", "max-length", "channel-closes"]),
    ("--resend", ["unconfirmed-publishers"]), ("--prefetch 0", ["max-length", "purges"]),
    ("--prefetch 2 --rate 9", ["unlimited-prefetch"]), ("--size 100", ["mixed-sizes-bytes"]),
    ("--no-failover --no-transient", ["failover", "transient-messages"]),
  ])
  func trafficOptionsNarrowTheDraws(options: String, excluded: [String]) async throws {
    let common = "--queue-types quorum --queues 30 "
    #expect(try await behaviours(of: plan(common)).isSuperset(of: excluded))
    let narrowed = try await behaviours(of: plan(common + options))
    #expect(narrowed.isDisjoint(with: excluded) && narrowed.count > 10)
  }

  @Test func theDefaultNightRunsEachScenarioOnceWithOneSeed() async throws {
    let directory = try ScratchDirectory()
    let path = try directory.write("night.yaml", NightlyFile.template(forRabbitMQ: nil))
    let matrix = try await resolvedMatrix(at: path)
    #expect(matrix.file.seeds == .fresh(1))
    let plans = try matrix.cells.map { try $0.job(7).spec.plan }
    let generated = plans.filter { !behaviours(of: $0).isEmpty }
    let fixed = plans.filter { behaviours(of: $0).isEmpty }
    let drawn: Set = ["generated", "isolated-follower"]
    #expect(generated.allSatisfy { $0.groups.count == (drawn.contains($0.name) ? 8 : 13) })
    #expect(fixed.map(\.name) == ["split-brain"])
    #expect(Set(plans.map(\.name)).count == plans.count)
  }

  @Test(arguments: ["failovers", "changed-members", "no-local-replica"])
  func theSuiteKeepsItsOwnClientsBesideGeneratedOnes(scenario: String) async throws {
    let words = ["--system", "simulated", "--scenario", scenario, "--seed", "7"]
    let own = try await specOfCompare(words).plan
    let mixed = try await specOfCompare(words + ["--workload", "generated", "--queues", "2"]).plan
    let kept = mixed.narrowed(to: try #require(mixed.groups.last))
    #expect(mixed.groups.map(\.id) == [0, 1, 2])
    #expect(kept.workload == own.workload)
    #expect(kept.queues.map(\.requirements) == own.queues.map(\.requirements))
    #expect(kept.queues.map(\.groupSize) == own.queues.map(\.groupSize))
    #expect(kept.leader == own.leader && mixed.schedule == own.schedule)
  }

  @Test func theCommandOfARunDrawsTheSameBehaviours() async throws {
    let directory = try ScratchDirectory()
    let yaml = "options: {system: simulated, scenario: split-vote, workload: generated, queues: 2}"
    let matrix = try await resolvedMatrix(at: directory.write("night.yaml", yaml))
    let request = try #require(matrix.cells.first).job(7)
    let words = request.reproduce.split(separator: " ").drop { $0 != "compare" }.dropFirst()
    let again = try await specOfCompare(words.map(String.init))
    #expect(again.plan == request.spec.plan)
  }

  @Test func theScenarioHasOnlyReplicatedQueuesByDefault() async throws {
    #expect(try await Set(plan("--queues 1").queues.map(\.kind)) == [.mirrored, .quorum])
  }
}
