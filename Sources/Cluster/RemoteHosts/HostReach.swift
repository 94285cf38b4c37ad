package import Agent
package import Environment
import Locks
package import SSH

/// The way to one host of an inventory: logs in, brings the host its program if it lacks it, and
/// starts an agent there; again whenever the connection was lost.
package final class HostReach: Sendable {
  /// The host.
  package let entry: HostEntry
  private let destination: SSHDestination
  private let options: SSHOptions
  private let program: NodeProgramFile
  /// Whether nobody else may use the host's directory meanwhile.
  private let isAlone: Bool
  private let state = Lock<Visit?>(nil)

  /// How long the steps of the way may take.
  package struct Patience: Sendable {
    /// For logging in, looking around and starting an agent, each.
    package var step: Duration
    /// For bringing the program over a slow line.
    package var upload: Duration

    /// Bounds.
    package init(step: Duration = .seconds(30), upload: Duration = .seconds(300)) {
      self.step = step
      self.upload = upload
    }
  }

  private struct Visit {
    var session: SSHSession
    var survey: HostSurvey
  }

  private let patience: Patience

  /// A way that nobody has gone yet. Throws if the entry names no host. With `isAlone` the agent
  /// refuses to serve while another such one is in the same directory.
  package init(
    to entry: HostEntry, options: SSHOptions, program: NodeProgramFile, isAlone: Bool,
    patience: Patience = Patience()
  ) throws(SystemFailure) {
    guard let destination = SSHDestination(entry.ssh) else {
      throw SystemFailure(
        .failed, "\(entry.name): '\(entry.ssh)' is not an SSH destination; use user@name:port")
    }
    self.entry = entry
    self.destination = destination
    self.options = options
    self.program = program
    self.isAlone = isAlone
    self.patience = patience
  }

  /// Logs in, unless that was done, and says what the host is.
  ///
  /// Any failure is `unavailable`. `open` keeps the kinds, which decide whether a reconnect is
  /// retried.
  package func survey() async throws(SystemFailure) -> HostSurvey {
    if let visit = state.withLock({ $0 }) { return visit.survey }
    do throws(SystemFailure) {
      return try await logIn().survey
    } catch {
      throw SystemFailure(.unavailable, error.description, isTemporary: error.mayEndByItself)
    }
  }

  /// Where the program lies on the host.
  package func programPath() async throws(SystemFailure) -> String {
    try await survey().program(program.digest)
  }

  /// Starts an agent and returns the stream to it.
  package func open() async throws(SystemFailure) -> AgentChannel {
    if let visit = state.withLock({ $0 }) {
      if let channel = try? await startAgent(visit) { return channel }
      // The connection was lost, as a rule.
      await close()
    }
    return try await startAgent(logIn())
  }

  private func startAgent(_ visit: Visit) async throws(SystemFailure) -> AgentChannel {
    let (session, survey) = (visit.session, visit.survey)
    let lock = isAlone ? " --lock \(survey.directory)/run.lock" : ""
    let command =
      "exec \(survey.program(program.digest)) agent --directory \(survey.directory)\(lock)"
    let process = try await named { () async throws(SystemFailure) in
      try await session.start(command, timeout: patience.step)
    }
    return AgentChannel(
      descriptor: process.descriptor, close: { process.close() },
      reason: { process.errors.lastWords })
  }

  /// Starts another command of `stoat-node` on the present connection.
  func startProgram(_ command: String) async throws(SystemFailure) -> SSHProcess {
    guard let visit = state.withLock({ $0 }) else {
      throw failure(.failed, "the connection was lost")
    }
    return try await named { () async throws(SystemFailure) in
      try await visit.session.start(
        "exec \(visit.survey.program(program.digest)) \(command)", timeout: patience.step)
    }
  }

  /// Removes what no run needs any more: the host's program and the marks of runs. Its directory
  /// goes too if nothing else is in it. No agent may be there.
  package func removeProgram() async throws(SystemFailure) {
    let directory = try await survey().directory
    guard let session = state.withLock({ $0?.session }) else { return }
    let result = try await named { () async throws(SystemFailure) in
      try await session.run(
        "cd \(directory) && rm -f bin/stoat-node-* run.lock agent-* && { rmdir bin; cd /; "
          + "rmdir \(directory); } 2>/dev/null; true", timeout: patience.step)
    }
    guard result.ending == .exited(0) else {
      throw failure(.failed, "could not remove stoat-node: \(result.words)")
    }
  }

  /// Logs out; what was started on the host goes on.
  package func close() async {
    await state.withLock { $0.take() }?.session.close()
  }

  private func logIn() async throws(SystemFailure) -> Visit {
    let session = try await named { () async throws(SystemFailure) in
      try await SSHSession.open(to: destination, options, timeout: patience.step)
    }
    do throws(SystemFailure) {
      let survey = try await look(around: session)
      if !survey.hasProgram { try await bring(program, to: survey, over: session) }
      let visit = Visit(session: session, survey: survey)
      state.withLock { $0 = visit }
      return visit
    } catch {
      await session.close()
      throw error
    }
  }

  private func look(around session: SSHSession) async throws(SystemFailure) -> HostSurvey {
    let script = HostSurvey.script(directory: entry.directory, digest: program.digest)
    let result = try await named { () async throws(SystemFailure) in
      try await session.run(
        "exec /bin/sh -s", input: Array(script.utf8), outputLimit: 1 << 16,
        timeout: patience.step)
    }
    let output = String(decoding: result.output, as: UTF8.self)
    guard result.ending == .exited(0), let survey = HostSurvey(output, digest: program.digest)
    else {
      throw failure(
        .unavailable,
        "the host cannot be used: \(result.words). Set another directory in the hosts file, or "
          + "make this one writable for the SSH user",
        isTemporary: result.words.contains("No space left"))
    }
    guard survey.machine == HostSurvey.own else {
      throw failure(
        .unavailable,
        "the host runs \(survey.machine), but the programs that Stoat copies to it were built for "
          + "\(HostSurvey.own). Run Stoat on a machine of the host's architecture")
    }
    return survey
  }

  /// Writes the program beside its place, and puts it there once it is whole and runs.
  private func bring(
    _ program: NodeProgramFile, to survey: HostSurvey, over session: SSHSession
  ) async throws(SystemFailure) {
    let path = survey.program(program.digest)
    let part = "\(path).\(UInt32.random(in: 0 ... .max))"
    let command =
      "exec /bin/sh -c 'umask 077; trap \"rm -f \(part)\" EXIT; cat > \(part) && "
      + "sha256sum < \(part) | grep -q ^\(program.digest) || exit 4; "
      + "chmod 700 \(part) && \(part) --version > /dev/null || exit 5; mv -f \(part) \(path)'"
    let result = try await named { () async throws(SystemFailure) in
      try await session.run(
        command, input: program.bytes, outputLimit: 1 << 16, timeout: patience.upload)
    }
    switch result.ending {
    case .exited(0): return
    case .exited(5):
      throw failure(
        .unavailable,
        "cannot execute programs in \(survey.directory): \(result.words). In the hosts file, set a "
          + "directory that is not mounted noexec")
    default:
      throw failure(
        .unavailable,
        "could not write stoat-node to \(survey.directory): \(result.words). It needs "
          + "\(program.bytes.count >> 20) MB of free space", isTemporary: true)
    }
  }

  /// Does something on the way there; failures name the host.
  private func named<Value>(
    _ work: () async throws(SystemFailure) -> Value
  ) async throws(SystemFailure) -> Value {
    do throws(SystemFailure) {
      return try await work()
    } catch {
      throw failure(error.kind, "\(error)", isTemporary: error.isTemporary)
    }
  }

  private func failure(_ kind: SystemFailure.Kind, _ text: String, isTemporary: Bool = false)
    -> SystemFailure
  {
    SystemFailure(kind, "host \(entry.name): \(text)", isTemporary: isTemporary)
  }
}

extension SSHResult {
  /// How it ended and what it said, for people.
  fileprivate var words: String {
    errors.lastWords.map { "\($0) (\(ending))" } ?? "\(ending)"
  }
}

extension [UInt8] {
  /// The end of a command's error output, on one line; nil if there is none.
  fileprivate var lastWords: String? {
    let lines = String(decoding: suffix(500), as: UTF8.self).split(whereSeparator: \.isNewline)
    return lines.isEmpty ? nil : lines.joined(separator: " / ")
  }
}
