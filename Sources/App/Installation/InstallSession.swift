import Program
import Environment
import Glibc
import Hosts
import Locks

/// Exclusive use of the cache for one installation: its lock, its staging directory and the
/// programs that it runs. Whatever way the installation ends, nothing incomplete remains.
package final class InstallSession: Sendable {
  private struct State: Sendable {
    var holdsLock = false
    var isInterrupted = false
  }

  private static let timeout = Duration.seconds(3600)

  /// Shows progress to the user.
  let report: @Sendable (String) -> Void
  /// An empty directory on the cache's file system, removed afterwards.
  let staging: String
  /// The user's environment, which may configure proxies and mirrors.
  let environment: [String: String]

  private let host = LocalHost()
  private let cache: String
  private let state = Lock(State())

  package init(report: @escaping @Sendable (String) -> Void) {
    self.report = report
    let cache = UnpackedRabbitMQ.cache
    self.cache = cache
    staging = cache + "/installing"
    environment = ["PATH": "/usr/local/bin:/usr/bin:/bin"].merging(LocalHost.environment) { $1 }
  }

  /// Marks the programs that run for this cache, so that those of a killed session are found too.
  private var mark: String { "install:\(cache)" }

  /// Runs `body` while no other session uses the cache.
  func exclusively<Value>(_ body: () async throws -> Value) async throws -> Value {
    let lock = try openLock()
    defer { close(lock) }
    try await acquire(lock)
    state.withLock { $0.holdsLock = true }
    defer {
      removeLeftovers()
      state.withLock { $0.holdsLock = false }
    }
    _ = try await host.endMarked(mark, grace: .zero)
    removeLeftovers()
    try host.makeDirectory(staging)
    return try await body()
  }

  /// Stops the installation, and returns when it has cleaned up.
  package func interrupt() async {
    state.withLock { $0.isInterrupted = true }
    let deadline = ContinuousClock.now + .seconds(60)
    while state.withLock({ $0.holdsLock }), ContinuousClock.now < deadline {
      _ = try? await host.endMarked(mark, grace: .zero)
      await host.pause(.milliseconds(20))
    }
  }

  /// The path of a program in the user's PATH.
  func program(_ name: String) -> String? {
    (environment["PATH"] ?? "").fields(separatedBy: ":").map { Paths.absolute("\($0)/\(name)") }
      .first { host.isExecutable($0) }
  }

  /// Like `program`, but throws if there is none.
  func requiredProgram(_ name: String) throws -> String {
    guard let path = program(name) else {
      throw CommandFailure(ExitStatus.unavailable, "\(name) is not in PATH: install it")
    }
    return path
  }

  /// Runs a program, given by path or by name, with the user's environment and `variables`.
  func run(
    _ name: String, _ arguments: [String], variables: [String: String] = [:]
  ) async throws -> CommandResult {
    let path = name.contains(byte: "/") ? name : try requiredProgram(name)
    var all = environment.merging(variables) { _, new in new }
    all[RunMark.variable] = mark
    try checkInterrupt()
    let result = try await host.run(
      Command(path, arguments, environment: all), timeout: Self.timeout)
    // A program that was killed may have children that still write.
    if !result.succeeded { _ = try await host.endMarked(mark, grace: .zero) }
    try checkInterrupt()
    return result
  }

  private func checkInterrupt() throws {
    guard state.withLock({ $0.isInterrupted }) else { return }
    throw CommandFailure(ExitStatus.interrupted, "the installation was interrupted")
  }

  private func removeLeftovers() {
    host.remove(staging)
    for version in UnpackedRabbitMQ.incompleteVersions {
      host.remove(UnpackedRabbitMQ.directory(of: version))
    }
  }

  private func openLock() throws -> Int32 {
    try Self.checkCharacters(of: cache)
    let advice = "Set XDG_CACHE_HOME to a writable directory."
    do throws(SystemFailure) {
      try host.makeDirectory(cache)
    } catch {
      throw CommandFailure(ExitStatus.unavailable, "\(error.description). \(advice)")
    }
    try Self.checkCharacters(of: host.resolvedPath(cache) ?? cache)
    let lock = open(cache + "/install.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0o644)
    guard lock >= 0 else {
      let reason = systemMessage()
      throw CommandFailure(ExitStatus.unavailable, "cannot write to \(cache): \(reason). \(advice)")
    }
    return lock
  }

  private func acquire(_ lock: Int32) async throws {
    let deadline = ContinuousClock.now + Self.timeout
    var hasReported = false
    while flock(lock, LOCK_EX | LOCK_NB) != 0 {
      let code = errno
      guard code == EWOULDBLOCK, ContinuousClock.now < deadline else {
        throw CommandFailure(
          ExitStatus.unavailable, "cannot lock \(cache)/install.lock: \(systemMessage(code))")
      }
      if !hasReported { report("waiting for another installation in \(cache)") }
      hasReported = true
      try checkInterrupt()
      await host.pause(.milliseconds(100))
    }
  }

  /// RabbitMQ's and Erlang's start scripts use their own paths without quoting them.
  private static func checkCharacters(of path: String) throws {
    let unsafeCharacters = "\"'`$&|;:<>()[]{}*?#\\"
    guard let found = path.first(where: { $0.isWhitespace || unsafeCharacters.contains($0) })
    else { return }
    let what = found.isWhitespace ? "a space" : "the character \(found)"
    throw CommandFailure(
      ExitStatus.unavailable,
      "cannot install into \(path): RabbitMQ's start scripts fail in a path with \(what). Set "
        + "XDG_CACHE_HOME to another directory, for this command and for later runs.")
  }
}

extension CommandResult {
  /// How a program failed, with the end of its error output.
  var failureSummary: String {
    let lines = (errors.isEmpty ? output : errors).textLines.filter { !$0.isEmpty }.suffix(12)
    return "(\(ending.description))" + lines.map { "\n  \($0)" }.joined()
  }
}
