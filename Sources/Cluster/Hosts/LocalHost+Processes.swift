import CLinux
package import Environment
import Glibc

extension LocalHost {
  /// How often a process is looked at while its end is awaited.
  private static let pollInterval = Duration.milliseconds(10)

  /// The process that has this number now; nil if there is none.
  package func identity(of pid: Int32) -> ProcessIdentity? {
    guard let status = status(of: pid), let bootID else { return nil }
    return ProcessIdentity(pid: pid, startTicks: status.startTicks, bootID: bootID)
  }

  /// Whether the process runs, as far as anybody can tell: one of which /proc cannot be read is not
  /// taken for gone. A child of this program that has ended is reaped.
  package func isAlive(_ identity: ProcessIdentity) -> Bool {
    switch look(at: identity) {
    case .there: true
    case .gone: false
    case .unreadable: true
    }
  }

  /// What /proc says of the process. Throws if it says nothing: only that there is no such process
  /// means that it is over.
  package func state(of identity: ProcessIdentity) throws(SystemFailure) -> ProcessState {
    switch look(at: identity) {
    case .gone: return .over
    case .there(let status): return status.isStopped ? .stopped : .running
    case .unreadable(let why):
      throw SystemFailure(
        .failed, "cannot determine whether process \(identity.pid) is running: \(why)")
    }
  }

  private enum Look {
    case there(ProcessStatus)
    case gone
    case unreadable(String)
  }

  private func look(at identity: ProcessIdentity) -> Look {
    let path = "/proc/\(identity.pid)/stat"
    guard let line = readText(path) else {
      // A process that ends while it is read gives ESRCH.
      let code = errno
      return code == ENOENT || code == ESRCH
        ? .gone : .unreadable("\(path): \(systemMessage(code))")
    }
    if line.isEmpty {
      // What is read of a process that ends in that moment is empty.
      let isGone = access("/proc/\(identity.pid)", F_OK) != 0 && errno == ENOENT
      return isGone ? .gone : .unreadable("\(path) cannot be read")
    }
    guard let status = ProcessStatus(line: line) else { return .unreadable("\(path) is malformed") }
    guard let bootID else { return .unreadable("cannot read this machine's boot ID") }
    guard status.startTicks == identity.startTicks, bootID == identity.bootID else { return .gone }
    guard status.isOver else { return .there(status) }
    return status.parent == getpid() && !ForeignKills.reap(identity.pid) ? .there(status) : .gone
  }

  /// Whether the process stands still after SIGSTOP; nil if it does not run.
  package func isStopped(_ identity: ProcessIdentity) -> Bool? {
    guard case .there(let status) = look(at: identity) else { return nil }
    return status.isStopped
  }

  /// Sends a signal, never to a later process with the same number; false if the process is gone
  /// or belongs to somebody else.
  @discardableResult
  package func signal(_ identity: ProcessIdentity, _ signal: Int32) -> Bool {
    // The descriptor holds on to whichever process has the number now, so that the look at its
    // identity and the signal are about the same one.
    let descriptor = stoat_process_descriptor(identity.pid, 0)
    guard descriptor >= 0 else { return false }
    defer { close(descriptor) }
    guard case .there(let status) = look(at: identity) else { return false }
    if signal == SIGKILL || signal == SIGTERM, status.parent == getpid() {
      ForeignKills.exempt(identity.pid)
    }
    return stoat_send_signal(descriptor, signal) == 0
  }

  /// Waits until all have ended, and returns those that still run after `timeout`.
  package func awaitExit(
    of identities: [ProcessIdentity], timeout: Duration
  ) async -> [ProcessIdentity] {
    let deadline = ContinuousClock.now + timeout
    var left = identities.filter { isAlive($0) }
    while !left.isEmpty && ContinuousClock.now < deadline {
      await pause(Self.pollInterval)
      left = left.filter { isAlive($0) }
    }
    return left
  }

  /// The command line of a process, or its name; for messages.
  package func commandLine(of pid: Int32) -> String {
    let bytes = readBytes("/proc/\(pid)/cmdline", limit: 4096) ?? []
    return Hosts.commandLine(bytes) ?? status(of: pid)?.name ?? "unknown"
  }

  /// Sleeps; a cancelled task goes on with its work, which has its own deadline.
  package func pause(_ duration: Duration) async {
    do {
      try await Task.sleep(for: duration)
    } catch {
      // Without this, a cancelled task would spin until its deadline.
      _ = await onOwnThread { usleep(useconds_t(max(0, duration / .microseconds(1)))) }
    }
  }

  func status(of pid: Int32) -> ProcessStatus? {
    readText("/proc/\(pid)/stat").flatMap { ProcessStatus(line: $0) }
  }

  var bootID: String? {
    readText("/proc/sys/kernel/random/boot_id").map { String($0.prefix { !$0.isWhitespace }) }
  }
}
