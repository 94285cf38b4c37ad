import RunFiles
import ArgumentParser
import CanonicalJSON
import Glibc
import Healing
import Hosts
import Judging
import Management
import Nightly
import Planning
import Program
import RemoteHosts
import Requests
import Running
import Store

/// `stoat heal`: takes back what runs left on this machine.
struct Heal: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "heal",
    abstract: "Clean up partitions and processes left by interrupted runs.",
    discussion: """
      Reads each run's undo journal and reverts whatever is still in effect. If a journal is \
      missing, empty or unreadable, looks for processes that work in the run's directory and carry \
      a run ID. Nothing that the runs did not start is touched.

      To clean up remote hosts, name them as you did for the run. If no run directory is given, \
      the hosts' own run directories are cleaned up too, so this works from any machine. Hosts \
      that are down or in use are skipped.

      With --attach-file and --faults, it restores an attached cluster: it ends partitions, \
      resumes and starts nodes, restarts the smaller side of a split brain, and deletes the run's \
      queues and policies.

      Example:
        stoat heal
        stoat heal --hosts hosts.yaml --purge
        stoat heal --attach-file brokers --faults faults.yaml
      """)

  @Argument(help: "Run directories. (default: all under --runs-directory)")
  var directories: [String] = []

  @Option(help: "Where to look for run directories; it may be a store of stoat nightly.")
  var runsDirectory = usualDirectory

  @Flag(help: "Also clean up active runs, which breaks them.")
  var force = false

  @Flag(help: "Also remove stoat-node and the copies of RabbitMQ from remote hosts.")
  var purge = false

  @Option(
    help: ArgumentHelp(
      "The attached cluster's name; needed to restart nodes for a run that is over a day old. "
        + "(default: none)",
      valueName: "name"))
  var disrupt: String?

  @OptionGroup(title: "Hosts") var hosts: HostArguments
  @OptionGroup(title: "Attached cluster") var attached: AttachArguments

  func run() async throws {
    let cluster = try await attached.input.access(
      to: attached.faults == nil ? [] : attached.input.addresses(notices: Terminal.notices),
      login: hosts.input)
    let spec = try hosts.input.spec(hasFaultsFile: cluster != nil)
    let found = try await spec?.reachAvailable(isAlone: !force)
    let reached = found?.reached
    do {
      if reached?.hosts.isEmpty == true { try found?.missing.check() }
      try await heal(reached?.hosts ?? [], cluster, named: spec?.inventory.hosts.map(\.name) ?? [])
      if purge {
        for host in reached?.hosts ?? [] { try await removePrograms(from: host) }
      }
    } catch {
      await reached?.close()
      throw error
    }
    await reached?.close()
    try found?.missing.check()
  }

  private func removePrograms(from host: ReachedHost) async throws {
    for name in try await host.removeCopies() {
      Terminal.say(
        Terminal.printable("removed \(host.copiesDirectory)/\(name) on \(host.host.name)"))
    }
    try await host.leaveNothing()
  }

  private func heal(_ others: [ReachedHost], _ cluster: ClusterAccess?, named: [String])
    async throws
  {
    let names = directories.isEmpty ? try runs() : LatestLink.distinct(directories)
    let hosts = [HostsAtHand.controller] + others.map { $0.host as any Host }
    var left: [String] = []
    var unreadable: [String] = []
    var skipped: Set<String> = []
    var healed = 0
    // One that is no run keeps nobody from healing the others.
    let strangers = names.compactMap(Self.refusal(of:))
    for name in names where Self.refusal(of: name) == nil {
      if !force, JournalFile.isHeld(RunDirectory(existing: name).undo) {
        left.append("\(name) is still running (use --force to heal it anyway)")
        continue
      }
      for healer in await Self.healers(name, hosts, &unreadable) {
        for note in healer.notes { Terminal.complain("\(name): \(note)") }
        let outcome = await healer.heal(
          attached: cluster.map { ($0, RunDirectory(existing: name).undo, disrupt) })
        for line in outcome.done { Terminal.say(Terminal.printable("\(name): \(line)")) }
        healed += outcome.done.count
        left += outcome.left.map { "\(name): \($0)" }
        unreadable += healer.problems
        if !outcome.skippedHosts.isEmpty, !Self.hasEndedCleanly(name) {
          skipped.formUnion(outcome.skippedHosts)
        }
      }
    }
    if directories.isEmpty {
      for other in others {
        let outcome = await DistantRuns(on: other.host, under: other.directory).heal()
        for line in outcome.done { Terminal.say(Terminal.printable(line)) }
        healed += outcome.done.count
        left += outcome.left
      }
    }
    skipped.subtract(named)
    if !skipped.isEmpty {
      left.append("what runs left on \(Readable.list(skipped.sorted())); add --hosts or --host")
    }
    let rest = left.isEmpty ? [] : ["not cleaned up: " + left.joined(separator: "; ")]
    if !unreadable.isEmpty {
      let problem =
        "some undo entries are unreadable, so the cleanup may be incomplete: "
        + unreadable.joined(separator: "; ")
      throw CommandFailure(
        ExitStatus.corrupt, ([problem] + rest + strangers).joined(separator: "; "))
    }
    if !rest.isEmpty {
      throw CommandFailure(ExitStatus.failure, (rest + strangers).joined(separator: "; "))
    }
    if !strangers.isEmpty {
      throw CommandFailure.usage(strangers.joined(separator: "; "))
    }
    if healed == 0, !names.isEmpty {
      let count = Readable.counted(names.count, "run directory", "run directories")
      Terminal.say("nothing to undo in \(count)")
    } else if healed == 0, !others.isEmpty {
      Terminal.say("nothing to undo on \(Readable.list(others.map(\.host.name)))")
    }
  }

  private static func hasEndedCleanly(_ name: String) -> Bool {
    let result = try? StoredResults.read(named: name)
    return result?.run.warnings.contains { $0.kind == .leftovers } == false
  }

  /// The run directories under the directory for them; says so if there is none.
  private func runs() throws -> [String] {
    let place = Terminal.printable(Paths.absolute(runsDirectory))
    guard let entries = Paths.readableEntries(of: runsDirectory) else {
      let code = errno
      // Whoever has never run anything here has nothing to undo.
      guard runsDirectory == Self.usualDirectory, code == ENOENT else {
        throw CommandFailure.usage(
          "cannot look for runs in \(place): \(String(cString: strerror(code)))")
      }
      if !namesHosts { Terminal.say("nothing to undo: there is no \(place). \(Self.advice)") }
      return []
    }
    // `latest` is a link to one of the others.
    let names = entries.filter { $0 != "latest" }.flatMap { name -> [String] in
      // Assessments and rehearsals keep their runs one level deeper.
      guard name.contains("-assessment-") || name.contains("-rehearsal-"),
        let inner = Paths.readableEntries(of: "\(runsDirectory)/\(name)"), !Self.isRun(inner)
      else { return [name] }
      return inner.filter { $0 != "latest" }.map { "\(name)/\($0)" }
    }
    var candidates = names.map { "\(runsDirectory)/\($0)" }
    for path in [runsDirectory] + candidates where NightStore.isStore(path) {
      candidates += StoredRuns.allDirectories(inStore: path)
    }
    // One that nobody may look into may be a run.
    let runs = candidates.filter { name in
      Paths.isDirectory(name) && Paths.readableEntries(of: name).map(Self.isRun) ?? true
    }
    if runs.isEmpty, !namesHosts {
      Terminal.say("nothing to undo: no run is in \(place). \(Self.advice)")
    }
    return runs
  }

  private var namesHosts: Bool { hosts.hosts ?? hosts.host != nil }

  private static let usualDirectory = "runs"
  private static let advice =
    "For runs stored elsewhere, pass their directories or --runs-directory."

  /// Whether the names in a directory have any that a run leaves.
  private static func isRun(_ entries: [String]) -> Bool {
    let left: Set<String> = ["undo.jsonl", "plan.json", "history.stoat", "nodes", "network"]
    return entries.contains(where: left.contains)
  }

  /// Why a directory is not healed: it has nothing that a run leaves, or nobody may look into it.
  private static func refusal(of name: String) -> String? {
    guard let entries = Paths.readableEntries(of: name) else {
      return "\(name.isEmpty ? "\"\"" : name) is not a run directory: "
        + String(cString: strerror(errno))
    }
    if isRun(entries) { return nil }
    return "\(name) is not a run directory: it has no undo.jsonl"
  }

  /// What heals a run: its journal, and where that names no mark, the marks of what still works in
  /// the directory. A journal that cannot be read is noted, and no excuse for leaving things alone.
  private static func healers(
    _ name: String, _ hosts: [any Host], _ unreadable: inout [String]
  ) async -> [Healer] {
    let path = RunDirectory(existing: name).undo
    var lines: [String] = []
    do {
      lines = try JournalFile.read(path).lines
    } catch {
      unreadable.append("\(error)")
    }
    let journal = Healer(lines: lines, path: path, hosts: hosts)
    if Healer.namesMark(lines, path: path) { return [journal] }
    Terminal.say(
      Terminal.printable(
        "\(name): the journal has no run ID; looking for processes in the directory"))
    return [
      journal,
      await Healer(without: path, directory: Paths.absolute(name), on: hosts),
    ]
  }
}
