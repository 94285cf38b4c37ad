import Evidence
import Program
import Digests
import Store

/// Submits a night to Slurm: a job array with one task per shard, and a job that merges them.
package struct SlurmSubmission: Sendable {
  /// The jobs that were submitted.
  package struct Receipt: Hashable, Sendable {
    var night: NightID
    /// The shards that had not ended.
    var shards: [Int]
    /// Nil if only the merge was left.
    var arrayJob: String?
    var mergeJob: String
    /// Has the batch scripts and the logs.
    var directory: String

    package var text: String {
      var lines = ["Submitted night \(night) to Slurm."]
      if let arrayJob {
        let list = shards.map { String($0) }.joined(separator: ",")
        lines.append("  job \(arrayJob): shards \(list), logs in \(directory)/shard-*.log")
      }
      lines.append("  job \(mergeJob): merge, summary in \(directory)/merge.log")
      return lines.joined(separator: "\n")
    }
  }

  private let program: String
  private let file: String
  private let arguments: [String]
  private let shards: Int
  private let slurm: Slurm

  /// `program` and `file` are absolute paths that every node can read. `arguments` are added to
  /// each shard's command and stored in its script, so they must hold no credentials.
  package init(program: String, file: String, arguments: [String], shards: Int, slurm: Slurm) {
    self.program = program
    self.file = file
    self.arguments = arguments
    self.shards = shards
    self.slurm = slurm
  }

  /// Submits the shards that have not ended, and a merge. The caller holds the store's lock.
  package func submit(_ plan: NightPlan, to store: NightStore) async throws -> Receipt {
    let name = try await unusedJobName(for: store)
    let pending = try prepareStores(for: plan, in: store)
    let directory = store.shardsDirectory(of: plan.id)
    try writeScripts(for: plan.id, in: directory, store: store)
    let logs = directory.replacing("%", with: "%%")
    let common = ["--job-name=\(name)", "--open-mode=append"]
    var merge = common + ["--output=\(logs)/merge.log"]
    var arrayJob: String?
    if !pending.isEmpty {
      let indices = pending.map { String($0) }.joined(separator: ",")
      let job = try await slurm.submit(
        directory + "/shard.sh",
        with: common + ["--array=\(indices)", "--output=\(logs)/shard-%a.log"])
      merge.append("--dependency=afterany:\(job)")
      arrayJob = job
    }
    do {
      let job = try await slurm.submit(directory + "/merge.sh", with: merge)
      return Receipt(
        night: plan.id, shards: pending, arrayJob: arrayJob, mergeJob: job, directory: directory)
    } catch {
      var failure = CommandFailure(error)
      failure.message = "cannot submit the merge: \(failure.message)"
      if let arrayJob { failure.message += await withdraw(arrayJob) }
      throw failure
    }
  }

  /// The jobs of a store share a name, so Slurm itself knows whether any is left.
  private func unusedJobName(for store: NightStore) async throws -> String {
    guard !store.path.utf8.contains(UInt8(ascii: "\\")) else {
      throw CommandFailure.usage(
        "Slurm cannot write logs to a path with a backslash: \(store.path); choose another --store")
    }
    let digest = SHA256Digest.of(Array(RunLinks.canonical(store.path).utf8))
    let name = "stoat-\(digest.description.prefix(12))"
    let active = try await slurm.activeJobs(named: name)
    guard active.isEmpty else {
      throw CommandFailure(
        StoreLock.inUse,
        "Slurm jobs of \(store.path) are still queued or running; wait for them, or run "
          + "scancel \(active.joined(separator: " "))")
    }
    return name
  }

  private func withdraw(_ job: String) async -> String {
    do {
      try await slurm.cancel(job)
      return "; the shards (job \(job)) were cancelled"
    } catch {
      return "; the shards are still queued, so run scancel \(job)"
    }
  }

  /// Gives the store and each shard's store the plan. Returns the shards that have not ended.
  private func prepareStores(for plan: NightPlan, in store: NightStore) throws -> [Int] {
    var statuses: [Int: NightStatus] = [:]
    for index in 1...shards {
      statuses[index] = try earlierStatus(of: index, plan.id, in: store)
    }
    let isNew = !store.has(plan.id)
    try store.save(plan)
    if isNew {
      var status = NightStatus()
      status.phase = .interrupted
      status.reason = "the shards have not been merged yet"
      try store.save(status, of: plan.id)
    }
    let finished = try store.night(plan.id).records.filter { $0.state == .finished }
    for index in 1...shards where statuses[index] == nil {
      let shard = Shard(index: index, count: shards)
      let own = try NightStore(creating: store.shardDirectory(of: plan.id, index: index))
      try own.save(plan)
      // What the night finished before it was submitted is not repeated.
      for record in finished where shard.owns(record.run, in: plan) {
        try own.save(record, of: plan.id)
      }
      var status = NightStatus()
      status.shard = shard
      try own.save(status, of: plan.id)
    }
    return (1...shards).filter { statuses[$0]?.phase != .ended }
  }

  private func earlierStatus(
    of index: Int, _ night: NightID, in store: NightStore
  ) throws -> NightStatus? {
    let path = store.shardDirectory(of: night, index: index)
    guard NightStore.isStore(path) else { return nil }
    let own = try NightStore(existing: path)
    guard own.has(night) else { return nil }
    let status = try own.night(night).status
    guard let shard = status.shard else { return nil }
    guard shard.count == shards else {
      throw CommandFailure.usage(
        "night \(night) was submitted with \(shard.count) shards; resume it with "
          + "--shards \(shard.count), or start another night with --new")
    }
    return status
  }

  /// `exec` lets the SIGTERM of `scancel` reach Stoat, and makes its exit code that of the job.
  private func writeScripts(for night: NightID, in directory: String, store: NightStore) throws {
    let shard = Self.quoted([program, "nightly", file, "--night", "\(night)"] + arguments)
    let task = "\"$SLURM_ARRAY_TASK_ID\""
    let scripts = [
      (
        "shard.sh", "\(shard) --store \(Self.quoted([directory]))/\(task) --shard \(task)/\(shards)"
      ),
      (
        "merge.sh",
        Self.quoted([program, "nightly", "--store", store.path, "--night", "\(night)", "--merge"])
      ),
    ]
    for (name, command) in scripts {
      try SmallFile.replace(
        "\(directory)/\(name)", with: Array("#!/bin/sh\nexec \(command)\n".utf8))
    }
  }

  /// The words, quoted for a POSIX shell.
  private static func quoted(_ words: [String]) -> String {
    words.map { word in
      "'" + word.unicodeScalars.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
    }
    .joined(separator: " ")
  }
}
