import Program
import Environment
import Hosts
import Nightly
import TestNeeds
import TestSupport
import Testing

/// Submissions to scripts that stand in for Slurm. `scripts/soak/slurm` uses a real one.
@Suite(.needs(.processes)) struct SlurmSubmissionTests {
  /// Logs its call. The file `queued` lists active jobs, and `full` makes the merge fail.
  private static let slurmCommand = """
    #!/bin/sh
    here=${0%/*}
    echo "${0##*/} $*" >>"$here/calls"
    case "${0##*/} $*" in
      squeue*) if [ -e "$here/queued" ]; then echo 41; fi ;;
      sbatch*shard.sh) echo '41;cluster' ;;
      sbatch*) if [ -e "$here/full" ]; then echo 'job limit' >&2; exit 1; fi; echo 42 ;;
    esac

    """

  private let scratch: ScratchDirectory
  private let store: NightStore
  private let plan: NightPlan
  private let host = LocalHost()

  init() throws {
    scratch = try ScratchDirectory()
    store = try NightStore(creating: scratch.file("it's $HOME 100%"))
    let id = try #require(NightID("tonight"))
    plan = NightPlan(id: id, started: 1, digest: "digest", cells: [], runs: [])
    for name in ["sbatch", "squeue", "scancel"] {
      try host.write(Self.slurmCommand, to: scratch.file(name), mode: 0o755)
    }
  }

  private var calls: [String] { (host.readText(scratch.file("calls")) ?? "").textLines }

  @discardableResult
  private func submit(shards: Int = 3, options: [String] = ["--time=5"]) async throws -> String {
    let slurm = try Slurm(options: options, environment: ["PATH": scratch.path])
    let submission = SlurmSubmission(
      program: "/bin/echo", file: "/a `b`.yaml", arguments: ["--jobs", "2"], shards: shards,
      slurm: slurm)
    return try await submission.submit(plan, to: store).text
  }

  private func refusal(shards: Int = 3) async -> Int32? {
    do {
      try await submit(shards: shards)
      return nil
    } catch {
      return CommandFailure(error).status
    }
  }

  private func end(shard index: Int) throws {
    let own = try NightStore(existing: store.shardDirectory(of: plan.id, index: index))
    var status = try own.night(plan.id).status
    status.phase = .ended
    try own.save(status, of: plan.id)
  }

  @Test func theShardsAndADependentMergeAreSubmitted() async throws {
    let text = try await submit()
    #expect(text.contains("job 41: shards 1,2,3") && text.contains("job 42: merge"))
    try #require(calls.count == 3)
    #expect(calls[1].hasPrefix("sbatch --time=5 ") && calls[1].contains(" --array=1,2,3 "))
    #expect(calls[1].contains("100%%/shards/tonight/shard-%a.log"))
    #expect(calls[2].contains(" --dependency=afterany:41 "))
    let second = store.shardDirectory(of: plan.id, index: 2)
    #expect(try NightStore(existing: second).night(plan.id).plan == plan)
    let script = Command(
      "/bin/sh", [store.path + "/shards/tonight/shard.sh"],
      environment: ["SLURM_ARRAY_TASK_ID": "2"])
    let output = try await host.run(script, timeout: .seconds(60)).output
    #expect(
      output == "nightly /a `b`.yaml --night tonight --jobs 2 --store \(second) --shard 2/3\n")
  }

  @Test func onlyShardsThatHaveNotEndedAreResubmitted() async throws {
    try await submit()
    try end(shard: 1)
    try end(shard: 3)
    #expect(await refusal(shards: 4) == ExitStatus.usage)
    #expect(try await submit().contains("job 41: shards 2,"))
    try end(shard: 2)
    #expect(try await submit().contains("job 41") == false)
    #expect(calls.last?.contains("--dependency") == false)
  }

  @Test(arguments: [
    ["--clusters=two"], ["-M", "two"], ["-Mtwo"], ["--cluster=one", "--clusters", "two"],
  ])
  func everyCommandAsksTheChosenCluster(options: [String]) async throws {
    try scratch.write("full", "")
    await #expect(throws: CommandFailure.self) { try await submit(options: options) }
    #expect(calls.first?.hasPrefix("squeue --clusters=two ") == true)
    #expect(calls.last == "scancel --clusters=two 41")
  }

  @Test func activeJobsRefuseASubmission() async throws {
    try scratch.write("queued", "")
    #expect(await refusal() == StoreLock.inUse)
    #expect(calls.count == 1 && !store.has(plan.id))
  }

  @Test func theShardsAreCancelledIfTheMergeIsRejected() async throws {
    try scratch.write("full", "")
    #expect(await refusal() == ExitStatus.unavailable)
    #expect(calls.last == "scancel 41")
  }

  @Test func theCommandFindsSlurmInItsPath() async throws {
    let file = try scratch.write("nightly.yaml", "matrix: {system: [embedded], scenario: [none]}\n")
    let arguments = ["nightly", file, "--store", store.path, "--slurm", "--shards", "2"]
    let missing = try await StoatProgram.run(arguments, environment: ["PATH": store.path])
    #expect(missing.ending == .exited(ExitStatus.unavailable), "\(missing.errors)")
    let result = try await StoatProgram.run(
      arguments + ["--sbatch-option", "--time=5"], environment: ["PATH": scratch.path])
    #expect(result.succeeded && result.output.contains("job 41: shards 1,2,"), "\(result.errors)")
    #expect(calls.last?.hasPrefix("sbatch --time=5 ") == true)
  }
}
