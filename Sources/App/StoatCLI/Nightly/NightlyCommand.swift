import ArgumentParser
import Configurations
import Environment
import Execution
import Hosts
import Installation
import Judging
import Nightly
import Planning
import Program
import Requests
import Systems

/// `stoat nightly`: runs, resumes, merges or republishes a night.
struct NightlyCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "nightly",
    abstract: "Run a matrix of tests and report what changed.",
    usage: """
      stoat nightly FILE [OPTIONS]
      stoat nightly [FILE] [--store DIR] --merge [SHARD-STORE...]
      stoat nightly [--store DIR] --rebuild
      stoat nightly --init
      """,
    discussion: """
      Validates the whole file, then runs a canary, the seeds that failed earlier, and each \
      matrix cell in turn. The same command resumes an interrupted night and repeats no finished \
      run. The store has the dashboard, index.html, and the last night's summary in latest/. To \
      accept a finding, add it under accepted in the file.

      Exit codes: 0 passed, 1 a finding that is not accepted or a missed canary, 2 a run was \
      inconclusive, failed or did not start, 65 invalid file or store, 75 the store is in use.

      Example:
        stoat nightly --init > nightly.yaml
        stoat nightly nightly.yaml --dry-run
        stoat nightly nightly.yaml --jobs 2
      """)

  @Argument(
    help: ArgumentHelp(
      "The nightly file. With --merge it is optional, and the shards' stores follow it.",
      valueName: "file"),
    completion: .file())
  var paths: [String] = []

  @Option(help: "The directory that holds the nights and the dashboard.", completion: .directory)
  var store = "nightly"

  @Option(help: "The number of clusters that run side by side. (default: the file's, or 1)")
  var jobs: Int?

  @Option(
    help: "Start no new runs after this duration, e.g. 6h. (default: the file's, or no limit)")
  var budget: TimeSpan?

  @Option(
    help: """
      The ID of the night to create, resume or merge. (default: the newest night if it is \
      recent and unfinished, otherwise the UTC date)
      """)
  var night: String?

  @Flag(name: .customLong("new"), help: "Start a new night even if the last one is unfinished.")
  var startsNew = false

  @Flag(help: "List the runs with a time estimate, and change nothing.")
  var dryRun = false

  @Flag(name: .customLong("init"), help: "Print a commented nightly file.")
  var printsTemplate = false

  @Flag(help: "Rebuild the index, the summaries and the dashboard from the stored runs.")
  var rebuild = false

  @Flag(name: .shortAndLong, help: "Do not show progress.")
  var quiet = false

  @Option(help: "Run only part I of N of the night, such as 2/4. (default: the whole night)")
  var shard: String?

  @Flag(help: "Merge the stores of shards into --store; by default those that --slurm made.")
  var merge = false

  @Flag(help: "Allow the commands in the file and its scenarios to run.")
  var allowApps = false

  @OptionGroup(title: "Slurm") var cluster: SlurmArguments

  func run() async throws {
    ApplicationConsent.grant(all: allowApps || dryRun)
    try checkOptions()
    if printsTemplate { return Terminal.say(String(await Self.template().dropLast())) }
    if rebuild { return try rebuildStore() }
    let code = if merge { try mergeShards() } else { try await runNight() }
    if code != 0 { throw ExitCode(code) }
  }

  /// Without a system package it names the newest installed version, or else the embedded broker.
  private static func template() async -> String {
    if (try? await RabbitMQInstallation.local(home: nil)) != nil { return NightlyFile.template }
    return NightlyFile.template(forRabbitMQ: UnpackedRabbitMQ.versions.last)
  }

  private var console: NightConsole { NightConsole(store: store, isQuiet: quiet) }

  // MARK: - Running

  private func runNight() async throws -> Int32 {
    let id = try nightID()
    let part = try shard.map { try Shard(parsing: $0) }
    let matrix = try await ResolvedMatrix(
      path: paths[0], isDryRun: dryRun, notices: Terminal.notices)
    QuickBuild.warn(about: "nightly")
    var file = matrix.file
    file.budget = budget?.duration ?? file.budget
    let exploration = try await resolveExploration(in: file)
    let rehearsals = try await NightRehearsal.resolve(
      in: file, isDryRun: dryRun, notices: Terminal.notices,
      observe: RehearsalConsole(isQuiet: quiet).show)
    let workers = jobs ?? file.jobs ?? 1
    let planner = NightPlanner(file: file, cells: matrix.cells, canary: matrix.canary)
    var request: NightChoice.Request = startsNew ? .new : .automatic
    if let id { request = .named(id) }
    let now = Int(WallClock.unixNanoseconds() / 1_000_000_000)

    if dryRun {
      let existing: NightStore? = try NightStore.isStore(store) ? NightStore(existing: store) : nil
      let choice = try NightChoice(
        request, shard: part, planner: planner, store: existing, now: now)
      let text = try DryRun.text(
        plan: choice.remainingPlan(in: existing), cells: matrix.cells, jobs: workers, shard: part,
        skipped: matrix.skipped)
      Terminal.say(choice.announcement + "\n" + text)
      if let budget = file.explore?.budget {
        Terminal.say("Before these runs, stoat explore searches for \(Readable.setting(budget)).")
      }
      if !rehearsals.isEmpty {
        Terminal.say("The night also makes \(Readable.counted(rehearsals.count, "rehearsal")).")
      }
      let specs = try matrix.cells.map { try $0.job(1).spec }.filter { $0.system.disruption != nil }
      for group in specs.grouped(by: \.system) {
        try await FaultPreview.show(group.map(\.plan), on: group[0].system)
      }
      return 0
    }

    // A missing program is reported before the store is created.
    if cluster.isRequested {
      _ = try Slurm(options: cluster.sbatchOption)
    } else {
      _ = try Paths.nodeExecutable()
    }
    let target = try NightStore(creating: store)
    let lock = try target.lock()
    defer { lock.release() }
    let choice = try NightChoice(request, shard: part, planner: planner, store: target, now: now)
    if !quiet, !matrix.skipped.isEmpty {
      Terminal.complain(
        "the night leaves out cells that cannot run (\(matrix.skipped.count)); --dry-run "
          + "lists them")
    }
    let console = self.console
    let driver = NightDriver(
      choice, in: target, cells: matrix.cells + [matrix.canary], jobs: workers,
      exploration: exploration, rehearsals: rehearsals, observe: { console.show($0) })
    if cluster.isRequested {
      let plan = try await driver.handOver()
      try await cluster.submit(file: paths[0], store: target, plan: plan, passing: shardArguments)
      _ = try NightPublisher.publish(choice.id, in: target)
      return 0
    }
    return try await console.run(
      driver, announcement: choice.announcement,
      resumption: startsNew ? "the same command without --new" : "the same command")
  }

  private func resolveExploration(in file: NightlyFile) async throws -> NightExploration? {
    if file.explore != nil, shard != nil || cluster.isRequested {
      throw CommandFailure.usage(
        "a search cannot be sharded: move explore to a nightly file of its own")
    }
    if !file.rehearsals.isEmpty, shard != nil || cluster.isRequested {
      throw CommandFailure.usage(
        "a rehearsal cannot be sharded: move rehearse to a nightly file of its own")
    }
    let console = ExplorationConsole(isQuiet: quiet)
    return try await NightExploration.resolve(
      in: file, isDryRun: dryRun, notices: Terminal.notices, observe: console.show)
  }

  /// The options that each shard of a Slurm job inherits.
  private var shardArguments: [String] {
    var words: [String] = quiet ? ["--quiet"] : []
    if allowApps { words.append("--allow-apps") }
    if let jobs { words += ["--jobs", "\(jobs)"] }
    if let budget { words += ["--budget", "\(budget.duration.nanoseconds)ns"] }
    return words
  }

  // MARK: - Merging and rebuilding

  /// A nightly file, if one is named, replaces the accepted findings and retention of the shards.
  private func mergeShards() throws -> Int32 {
    let id = try nightID()
    var sources = paths
    var file: NightlyFile?
    if let first = paths.first, Paths.isFile(first) {
      file = try ResolvedMatrix.read(first).file
      sources.removeFirst()
    }
    if let missing = sources.first(where: { !Paths.isDirectory($0) }) {
      throw CommandFailure.usage(
        "cannot merge \(missing): it is not a directory; name the stores that --shard wrote")
    }
    let target = try sources.isEmpty ? NightStore(existing: store) : NightStore(creating: store)
    let lock = try target.lock()
    defer { lock.release() }
    var codes: [Int32] = []
    for merged in try ShardMerge.merge(sources, into: target, night: id) {
      if let file {
        var plan = try target.night(merged).plan
        plan.accepted = try NightPublisher.resolve(file.accepted, in: target)
        plan.retention = file.retention
        try target.save(plan)
      }
      let summary = try NightPublisher.publish(merged, in: target)
      console.show(summary)
      codes.append(summary.exitCode)
    }
    ForeignNights.warn(aboutStore: store)
    return codes.contains(1) ? 1 : (codes.max() ?? 0)
  }

  private func rebuildStore() throws {
    let target = try NightStore(existing: store)
    let lock = try target.lock()
    defer { lock.release() }
    guard let summary = try NightPublisher.rebuild(target) else {
      return Terminal.say(Terminal.printable("\(store) has no nights."))
    }
    console.show(summary)
    ForeignNights.warn(aboutStore: store)
  }

  // MARK: - Options

  private func checkOptions() throws {
    let options: KeyValuePairs<String, Bool> = [
      "--init": printsTemplate, "--rebuild": rebuild, "--merge": merge, "--dry-run": dryRun,
      "--slurm": cluster.isRequested, "--shard": shard != nil, "--night": night != nil,
      "--new": startsNew, "--jobs": jobs != nil, "--budget": budget != nil,
    ]
    let given: [String] = options.filter { $0.value }.map { $0.key }
    for (place, first) in given.enumerated() {
      for second in given.dropFirst(place + 1) {
        guard let reason = Self.conflict(first, second) else { continue }
        throw CommandFailure.usage("\(first) cannot be used with \(second): \(reason)")
      }
    }
    try checkRange("--jobs", jobs, 1...64)
    if let budget, budget.duration <= .zero {
      throw CommandFailure.usage("--budget takes a duration above zero")
    }
    if store.isEmpty {
      throw CommandFailure.usage("--store is empty: name a directory, or omit the option")
    }
    try checkPaths()
  }

  /// Why two options exclude each other, given in the order of `checkOptions`; nil if they do not.
  private static func conflict(_ first: String, _ second: String) -> String? {
    switch (first, second) {
    case ("--merge", "--night"): nil
    case ("--init", _): "it only prints a file"
    case ("--rebuild", _): "it rebuilds every night of the store and starts no run"
    case ("--merge", _): "a merge only combines the runs that the shards have made"
    case ("--dry-run", "--slurm"): "to preview one shard, use --dry-run with --shard I/N"
    case ("--slurm", "--shard"): "it submits all shards; set their number with --shards"
    case ("--shard", "--new"): "give all shards the same new ID with --night"
    case ("--night", "--new"): "an ID that the store does not have starts a new night"
    default: nil
    }
  }

  private func checkPaths() throws {
    if merge { return }
    if printsTemplate || rebuild {
      guard !paths.isEmpty else { return }
      throw CommandFailure.usage(
        printsTemplate
          ? "--init takes no file: redirect its output, as in stoat nightly --init > nightly.yaml"
          : "--rebuild takes no file: name the store with --store")
    }
    guard let file = paths.first else {
      throw CommandFailure.usage("name a nightly file; stoat nightly --init prints one")
    }
    guard paths.count == 1 else {
      throw CommandFailure.usage(
        "a night has one file, not \(paths.count); name the store with --store")
    }
    if cluster.isRequested, file == "-" || file.hasBytePrefix("/dev/") {
      throw CommandFailure.usage(
        "--slurm needs a nightly file that every node can read, not a pipe")
    }
  }

  private func nightID() throws -> NightID? {
    guard let night else { return nil }
    guard let id = NightID(night) else {
      throw CommandFailure.usage(
        "--night takes up to 64 letters, digits, dots, hyphens and underscores, starting with a "
          + "letter or digit, not \"\(Passwords.hidden(in: night))\"")
    }
    return id
  }
}
