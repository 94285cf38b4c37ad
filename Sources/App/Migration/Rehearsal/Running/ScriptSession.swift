import Applications
import Environment
import Evidence
import Glibc
import Hosts
import Locks
import Program
import Store
import SystemControl
import Systems

/// Runs a migration script against test clusters, with RabbitMQ's real CLI tools. Stoat is the
/// script's hook, so it learns of each step and does what an operator would.
final class ScriptSession: Sendable {
  private static let statusVariable = "MIGRATE_ACCEPT_STATUS"

  private let script: String
  private let log: String
  /// False for a script of 0.4.0 or earlier, which exits with 1 at every stop.
  private let hasStatuses: Bool
  private let work: String
  private let longestStep: Duration
  private let environment: [String: String]
  private let isRunning = Lock(false)

  /// `uris` reach the old cluster, and its processes carry `token`. A check waits for
  /// `patience`.
  init(script: String, log: String, uris: [String], token: String, patience: Duration) throws {
    longestStep = patience * 6
    (self.script, self.log, work) = (script, log, try ScratchSpace.make())
    hasStatuses = try Paths.text(of: script).contains(Self.statusVariable)
    // The script splits OLD and NEW at spaces, so they are found through the PATH.
    environment = [
      "PATH": "\(work):/usr/bin:/bin", "LANG": "C.UTF-8", "OLD": "old", "NEW": "new",
      "OLD_URI": uris.joined(separator: ","), "MIGRATE_HOOK": "hook",
      "MIGRATE_STATE": work + "/state", "MIGRATE_TIMEOUT": "\(patience.components.seconds)",
      "MIGRATE_IGNORE": TestExport.standInVhost, RunMark.variable: token,
      Self.statusVariable: "\(MigrationRecord.Execution.acceptStatus)",
    ]
    try write(
      "hook",
      """
      cd \(ShellWord.quoted(work)) || exit
      printf '%s\\n' "$@" >request.new && mv request.new request
      until [ -e reply ]; do kill -0 \(getpid()) || exit; sleep 0.02; done
      rm reply
      """)
  }

  deinit { ScratchSpace.remove(work) }

  private func write(_ name: String, _ body: String) throws {
    try SmallFile.replace("\(work)/\(name)", with: Array("#!/bin/sh\n\(body)\n".utf8))
    chmod("\(work)/\(name)", 0o700)
  }

  /// Lets the script reach a cluster with the tools of the version that its first node runs.
  func connect(_ side: ClientOrders.Side, to system: RabbitMQSystem) throws {
    let (directory, variables) = system.tools(of: system.nodes[0])
    let words = variables.sorted { $0.key < $1.key }.map {
      ShellWord.quoted("\($0.key)=\($0.value)")
    }
    try write(
      side.rawValue,
      """
      program=$1
      shift
      exec env \(words.joined(separator: " ")) \(ShellWord.quoted(directory))/"$program" "$@"
      """)
  }

  /// Runs the script to its end, and passes each call of the hook on. Returns why it failed,
  /// and an exit code that tells the kind of failure.
  func run(_ arguments: [String], hook: ([String]) async throws -> Void) async throws
    -> (error: String?, status: Int?)
  {
    let shell = #"echo "$ migrate.sh ${*:2}" >>"$0"; exec /bin/bash "$@" >>"$0" 2>&1"#
    let command = Command(
      "/bin/bash", ["-c", shell, log, script] + arguments, environment: environment,
      workingDirectory: work)
    isRunning.withLock { $0 = true }
    async let ending = execute(command)
    do {
      try await answerRequests(with: hook)
    } catch {
      let host = LocalHost()
      while isRunning.withLock({ $0 }) {
        for process in host.processes(with: "MIGRATE_STATE", work + "/state") {
          _ = host.signal(process, SIGKILL)
        }
        await host.pause(.milliseconds(50))
      }
      throw error
    }
    let result = try await ending
    if result.succeeded { return (nil, nil) }
    var status: Int?
    if hasStatuses, case .exited(let code) = result.ending { status = Int(code) }
    let last = try await LocalHost().lastLines(of: log, count: 1).last
    guard let last else { return ("the script \(result.ending)", status) }
    // A timestamp comes first, except in the scripts of earlier releases.
    let endings = [last, last.cut(atFirst: " ")?.after]
    return (endings.compactMap { $0?.removingBytePrefix("migrate.sh: ") }.first ?? last, status)
  }

  private func execute(_ command: Command) async throws -> CommandResult {
    defer { isRunning.withLock { $0 = false } }
    return try await LocalHost().run(command, timeout: .seconds(24 * 3600))
  }

  private func answerRequests(with hook: ([String]) async throws -> Void) async throws {
    var deadline = ContinuousClock.now + longestStep
    while isRunning.withLock({ $0 }) {
      if let request = LocalHost().readText(work + "/request", limit: 64 << 20) {
        unlink(work + "/request")
        try await hook(request.fields(separatedBy: "\n"))
        try SmallFile.replace(work + "/reply", with: [])
        deadline = .now + longestStep
      }
      guard ContinuousClock.now < deadline else {
        throw SystemFailure(.timedOut, "a step of the script took over \(longestStep.written)")
      }
      try await Task.sleep(for: .milliseconds(20))
    }
  }
}
