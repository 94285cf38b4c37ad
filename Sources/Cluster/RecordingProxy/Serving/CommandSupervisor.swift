import Applications
import Environment
import Glibc
import Harness
import Hosts
import Locks
import Operations
import SystemControl

/// Starts, watches and ends the commands of an application: setup, helpers, programs, generators
/// and checks.
final class CommandSupervisor: Sendable {
  private struct State {
    /// By program; nil before it has started, and while it is down.
    var groups: [Int: ProgramProcesses.Group] = [:]
    /// By the owner of the ports that they name.
    var variables: [Int: [String: String]] = [:]
    /// The helpers and generators that have not been seen to exit.
    var helpers: [BackgroundCommand] = []
  }

  private struct BackgroundCommand {
    let group: ProgramProcesses.Group
    let log: String
    let isGenerator: Bool
  }

  /// How long a setup or check command may take.
  private static let commandTimeout = Duration.seconds(600)
  /// How long the load waits for a connected program to use a queue.
  private static let warmUp = Duration.seconds(10)
  /// What a shell exits with if it cannot find or execute a command.
  private static let shellErrors: [Int32] = [126, 127]

  private let application: ApplicationPlan
  private let proxy: ProxyServer
  private let work: WorkLog?
  private let processes: ProgramProcesses
  private let directory: String
  private let state = Lock(State())

  private var others: Int { application.commands.count + 1 }

  /// The output of the commands goes to files in `directory`.
  init(
    _ application: ApplicationPlan, proxy: ProxyServer, work: WorkLog?, token: String,
    directory: String
  ) {
    self.work = work
    self.application = application
    self.proxy = proxy
    self.directory = directory
    processes = ProgramProcesses(token: token)
  }

  // MARK: Starting

  /// Runs the setup, starts the helpers and programs, and waits until the programs work.
  func launch(on nodes: [NodeID], as login: Credentials, within patience: Duration) async throws {
    let programs = Array(application.commands.indices)
    for owner in programs + [others] {
      let variables = try await openPorts(for: owner, on: nodes, as: login)
      state.withLock { $0.variables[owner] = variables }
    }
    for (index, command) in application.options.setup.enumerated() {
      guard let failure = try await run(command, log: "setup-\(index + 1)") else { continue }
      throw SystemFailure(.failed, "the setup failed: \(failure.text)")
    }
    try start(helpers: application.options.helpers, areGenerators: false)
    for batch in application.options.startsInOrder ? programs.map({ [$0] }) : [programs] {
      for program in batch { try start(program) }
      if batch.last == programs.last {
        try start(helpers: application.options.generators, areGenerators: true)
      }
      try await awaitWork(of: batch, within: patience)
    }
  }

  private func start(helpers commands: [String], areGenerators: Bool) throws {
    for (index, command) in commands.enumerated() {
      let log = "\(areGenerators ? "generator" : "helper")-\(index + 1)"
      let group = try start(command, of: others, log: log)
      state.withLock {
        $0.helpers.append(BackgroundCommand(group: group, log: log, isGenerator: areGenerators))
      }
    }
  }

  /// Gives a program the addresses of other nodes for its next start.
  func redirect(_ program: Int, to nodes: [NodeID], as login: Credentials) async throws {
    let variables = try await openPorts(for: program, on: nodes, as: login)
    state.withLock { $0.variables[program] = variables }
  }

  private func openPorts(for owner: Int, on nodes: [NodeID], as login: Credentials) async throws
    -> [String: String]
  {
    var ports: [Int] = []
    for targets in [nodes] + nodes.map({ [$0] }) {
      ports.append(try await proxy.listen(for: owner, nodes: targets))
    }
    let path = login.virtualHost.utf8.map { byte in
      isalnum(Int32(byte)) != 0 || "-._~".utf8.contains(byte)
        ? String(UnicodeScalar(byte))
        : (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
    }.joined()
    let urls = ports.map { "amqp://\(login.user):\(login.password)@127.0.0.1:\($0)/\(path)" }
    return [
      "AMQP_URL": urls[0], "AMQP_URLS": urls.dropFirst().joined(separator: ","),
      "AMQP_HOST": "127.0.0.1", "AMQP_PORT": "\(ports[0])", "AMQP_USER": login.user,
      "AMQP_PASSWORD": login.password, "AMQP_VHOST": login.virtualHost,
      "AMQP_QUEUE_TYPE": application.kind == .quorum ? "quorum" : "classic",
    ]
  }

  private func start(_ command: String, of owner: Int, log: String, isWatched: Bool = true) throws
    -> ProgramProcesses.Group
  {
    let terminal = isWatched ? try work?.terminal(for: log) : nil
    // A pipe hides the terminal. Elsewhere, unbuffered threads would only mix their lines.
    return try processes.start(
      command, variables: state.withLock { $0.variables[owner] } ?? [:],
      output: terminal ?? "\(directory)/\(log).log",
      isUnbuffered: terminal != nil && command.contains(byte: "|"))
  }

  private func start(_ program: Int) throws {
    let group = try start(application.commands[program], of: program, log: "\(program + 1)")
    state.withLock { $0.groups[program] = group }
  }

  private func awaitWork(of batch: [Int], within patience: Duration) async throws {
    let deadline = proxy.record { $0.now } + patience
    var allConnectedAt: Instant?
    while true {
      try await Task.sleep(for: .milliseconds(100))
      try requireCommandsExist()
      noteExits()
      if proxy.record({ $0.lacksFeature }) { return }
      let (programs, now, hasQueues) = proxy.record { run in
        (batch.map { run.programs[$0] }, run.now, !run.topology.queues.isEmpty)
      }
      let running = programs.filter { (!$0.hasExited || $0.connections > 0) && !$0.isLockedOut }
      // One that only writes to an outbox never connects.
      let reporting = work?.record.reportingPrograms ?? []
      let offline = zip(batch, programs).count {
        reporting.contains($0) && $1.connectedAt == nil && !$1.hasExited
      }
      if running.count(where: { $0.connectedAt == nil }) <= offline {
        allConnectedAt = allConnectedAt ?? now
      }
      let hasWaited = hasQueues && now > (allConnectedAt ?? now) + Self.warmUp
      if running.allSatisfy(\.isWorking) || hasWaited || now > deadline { return }
    }
  }

  private func requireCommandsExist() throws(SystemFailure) {
    let current = state.withLock { $0 }
    let all =
      current.groups.map { ($0.value, "\($0.key + 1)") }
      + current.helpers.map { ($0.group, $0.log) }
    for (group, log) in all where Self.shellErrors.contains(processes.status(of: group) ?? 0) {
      throw SystemFailure(.unavailable, "a command could not be started: \(lastLine(of: log))")
    }
  }

  private func lastLine(of log: String) -> String {
    work?.drain()
    let (host, path) = (LocalHost(), "\(directory)/\(log).log")
    let size = host.files(at: [path]).first??.size ?? 0
    let tail = host.read(path, from: max(0, Int(size) - 2_000), limit: 2_000) ?? []
    let line = String(decoding: tail, as: UTF8.self).split(whereSeparator: \.isNewline).last
    return line.map { "\($0.prefix(200)) (apps/\(log).log)" } ?? "it printed nothing"
  }

  /// Runs a command to its end. Returns nil if it exits with 0.
  private func run(_ command: String, log: String) async throws -> (status: Int32?, text: String)? {
    let group = try start(command, of: others, log: log, isWatched: false)
    let deadline = ContinuousClock.now + Self.commandTimeout
    while processes.status(of: group) == nil, ContinuousClock.now < deadline {
      try await Task.sleep(for: .milliseconds(50))
    }
    // What it has started in the background runs on until the end of the run.
    guard let status = processes.status(of: group) else {
      await processes.stop([group], grace: .zero)
      return (nil, "\(command) did not end within \(Self.commandTimeout.written)")
    }
    return status == 0 ? nil : (status, "\(command) exited with \(status): \(lastLine(of: log))")
  }

  // MARK: Watching and ending

  func noteExits() {
    for helper in state.withLock({ $0.helpers }) {
      guard let status = processes.status(of: helper.group) else { continue }
      state.withLock { $0.helpers.removeAll { $0.group == helper.group } }
      let output = lastLine(of: helper.log)
      work?.change { record in
        for index in record.sources.indices
        where helper.isGenerator || record.sources[index].log == helper.log {
          record.sources[index].hasEnded = true
        }
      }
      proxy.record { run in
        let isLoad = helper.isGenerator || run.programs[others].summary.published > 0
        if isLoad, run.faults != nil { run.hasEndedLoad = true }
        if status != 0 {
          run.note(.helperFailed, of: 0, "\(helper.log) exited with \(status): \(output)")
        }
      }
    }
    for (program, group) in state.withLock({ $0.groups }) {
      guard let status = processes.status(of: group) else { continue }
      proxy.record { run in
        guard !run.programs[program].hasExited, !run.programs[program].isInterrupted else { return }
        run.programs[program].hasExited = true
        run.programs[program].hasCrashed = status != 0
        let refusal = status == 0 ? nil : run.programs[program].refusal
        run.note(
          status == 0 ? .finished : .exited, of: program, cause: refusal?.cause,
          "status \(status)\(refusal.map { " after " + $0.text } ?? ""); its output is in "
            + "apps/\(program + 1).log")
      }
    }
  }

  func stopGenerators() async {
    let generators = state.withLock { state in
      defer { state.helpers.removeAll(where: \.isGenerator) }
      return state.helpers.filter(\.isGenerator).map(\.group)
    }
    if !generators.isEmpty { await processes.stop(generators, grace: ProgramProcesses.grace) }
  }

  /// Stops these programs gracefully, at the end of the load.
  func stop(programs: [Int]) async {
    let groups = state.withLock { state in
      programs.compactMap { program in
        state.groups.removeValue(forKey: program).map { (program, $0) }
      }
    }
    let killed = await processes.stop(groups.map(\.1), grace: ProgramProcesses.grace)
    for (program, group) in groups where killed.contains(group) {
      proxy.record {
        $0.findings.add(
          .ignoredSIGTERM, of: program, "it still ran \(ProgramProcesses.grace.written) later")
      }
    }
  }

  /// A failure proves nothing if Stoat has stopped the programs before the end of their backlog.
  func runChecks(isCutShort: Bool) async throws {
    for (index, command) in application.options.checks.enumerated() {
      let result = try await run(command, log: "check-\(index + 1)")
      work?.readFile(of: "check-\(index + 1)")
      guard let failure = result else {
        // It may have listed an empty database, which the logs must not overrule.
        if let record = work?.record, record.hasSilentCheck("check-\(index + 1)") {
          let text = "\(command) printed nothing; let it print the completed IDs, or a summary"
          proxy.record { $0.findings.add(.checkInconclusive, of: 0, text) }
        }
        continue
      }
      let hasRun = failure.status.map { !Self.shellErrors.contains($0) } ?? false
      let remark = isCutShort ? "; the programs had not finished their backlog" : ""
      proxy.record {
        $0.findings.add(
          hasRun && !isCutShort ? .checkFailed : .checkInconclusive, of: 0, failure.text + remark)
      }
    }
  }

  func stopAll(grace: Duration = ProgramProcesses.grace) async {
    await processes.stop(processes.all, grace: grace)
  }
}

// MARK: Faults

extension CommandSupervisor {
  /// Keeps a program from doing anything more before its kill, which takes longer to arrange.
  func freeze(_ program: Int) {
    if let group = state.withLock({ $0.groups[program] }) { processes.signal(group, SIGSTOP) }
  }

  func interrupt(_ program: Int, by fault: ProgramFault) async throws(SystemFailure) -> String {
    noteExits()
    let isFree = proxy.record { run in
      let watch = run.programs[program]
      guard run.phase < .recovery, !watch.hasExited, !watch.isInterrupted else { return false }
      run.programs[program].isInterrupted = true
      run.reach.reach(program)
      if fault == .pause { return true }
      run.terminations.append(.init(of: program, at: run.now))
      return true
    }
    guard isFree, let group = state.withLock({ $0.groups[program] }) else {
      throw SystemFailure(.failed, "program \(program + 1) is not running")
    }
    var observed = "its processes are stopped"
    if fault == .pause {
      processes.signal(group, SIGSTOP)
    } else {
      state.withLock { $0.groups[program] = nil }
      let killed = await processes.stop(
        [group], grace: fault == .kill ? .zero : ProgramProcesses.grace)
      observed = killed.isEmpty ? "it exited after SIGTERM" : "its processes were killed"
      proxy.record { $0.programs[program].expectRestart(because: "a step ended it", at: $0.now) }
    }
    for _ in 0..<100 {
      let states = processes.states(of: group)
      if fault == .pause ? !states.isEmpty && !states.contains(false) : states.isEmpty {
        return observed
      }
      try? await Task.sleep(for: .milliseconds(50))
    }
    try await restore(program, after: fault)
    throw SystemFailure(.failed, "the signal had no effect on program \(program + 1)")
  }

  func restore(_ program: Int, after fault: ProgramFault) async throws(SystemFailure) {
    defer { proxy.record { $0.programs[program].isInterrupted = false } }
    guard proxy.record({ $0.phase }) < .recovery else {
      throw SystemFailure(.failed, "the load ended before program \(program + 1) was back")
    }
    if let group = state.withLock({ $0.groups[program] }) {
      return processes.signal(group, SIGCONT)
    }
    do {
      try start(program)
    } catch {
      throw SystemFailure(.failed, "program \(program + 1) could not be started: \(error)")
    }
  }
}
