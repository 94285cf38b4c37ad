import CScripts
import Environment
import Evidence
import Glibc
import Hosts
import Locks
import Program
import Store
package import Systems

/// The files with which somebody else reproduces a failure.
struct StandaloneFiles: Sendable {
  let nodes: Int
  let script: String
  let settings: [NodeSetting]

  var all: [(name: String, text: String)] {
    let names = (1...nodes).map { "n\($0)" }.joined(separator: " ")
    let shell = String(cString: stoat_reproduction_shell())
      .replacing("nodes=(n1 n2 n3)", with: "nodes=(\(names))")
    let modules = [NodeModule.failpoint].filter { script.contains($0.name + ":") }
    return [("run.sh", shell), ("reproduce.py", script)] + modules.map { ($0.fileName, $0.source) }
      + settings.files
  }

  func write(to directory: String) throws {
    for (name, text) in all {
      try SmallFile.replace("\(directory)/\(name)", with: Array(text.utf8))
    }
    chmod(directory + "/run.sh", 0o755)
  }
}

/// One run of run.sh.
struct StandaloneRun: Sendable {
  enum Outcome: Hashable, Sendable {
    case passed
    /// With what the script says about it.
    case showedBug(String)
    /// The steps could not be carried out, for this reason.
    case broke(String)
  }

  let outcome: Outcome
  /// It has output.txt, status.txt and the folder `log`, until its runner is gone.
  let directory: String

  var showedBug: Bool { if case .showedBug = outcome { true } else { false } }
}

/// What a trial needs in order to run its script.
protocol ScriptRunner {
  /// Whether no further run can begin.
  var isOver: Bool { get }

  /// Runs them side by side. A run that is cut short has no result.
  func run(_ attempts: [(files: StandaloneFiles, isControl: Bool)]) async -> [StandaloneRun?]
}

/// Runs reproductions on this machine, with nothing of Stoat's in their reach.
package final class StandaloneRunner: ScriptRunner, Sendable {
  /// Marks the processes of this runner.
  private static let variable = "REPRODUCTION_DIRECTORY"

  let scratch: String
  let installation: RabbitMQInstallation
  private let deadline: ContinuousClock.Instant
  private let state = Lock((runs: 0, isInterrupted: false))

  /// No run outlasts the budget.
  package init(_ installation: RabbitMQInstallation, budget: Duration) throws {
    (self.installation, deadline, scratch) = (installation, .now + budget, try ScratchSpace.make())
  }

  deinit { ScratchSpace.remove(scratch) }

  package var isInterrupted: Bool { state.withLock { $0.isInterrupted } }
  var isOver: Bool { isInterrupted || ContinuousClock.now >= deadline }

  /// Ends the runs in progress, and prevents further ones.
  package func interrupt() {
    state.withLock { $0.isInterrupted = true }
    kill(marked: scratch)
  }

  private func kill(marked value: String) {
    let host = LocalHost()
    for process in host.processes(with: Self.variable, value) { _ = host.signal(process, SIGKILL) }
  }

  func run(_ attempts: [(files: StandaloneFiles, isControl: Bool)]) async -> [StandaloneRun?] {
    await withTaskGroup(of: (Int, StandaloneRun?).self) { group in
      for (index, attempt) in attempts.enumerated() {
        group.addTask { (index, await self.run(attempt.files, isControl: attempt.isControl)) }
      }
      return await group.reduce(into: attempts.map { _ in nil }) { $0[$1.0] = $1.1 }
    }
  }

  private func run(_ files: StandaloneFiles, isControl: Bool) async -> StandaloneRun? {
    if isOver { return nil }
    let number = state.withLock { exchange(&$0.runs, with: $0.runs + 1) }
    let (source, output) = ("\(scratch)/\(number)", "\(scratch)/\(number)/out")
    let environment = [
      "PATH": "\(installation.erlangRoot)/bin:/usr/bin:/bin", "OUT": output, Self.variable: scratch,
      "RABBITMQ_SBIN": installation.serverScript.cut(atLast: "/")?.before ?? "",
      "PYTHON": getenv("PYTHON").map { String(cString: $0) } ?? "python3",
    ]
    let command = Command(
      "/bin/bash", [source + "/run.sh"] + (isControl ? ["--control"] : []), environment: environment
    )
    do {
      try Paths.makeDirectory(source)
      try files.write(to: source)
      let result = try await LocalHost().run(command, timeout: deadline - .now)
      if result.ending == .timedOut { kill(marked: scratch) }
      if result.ending == .timedOut || isInterrupted { return nil }
      return StandaloneRun(outcome: Self.outcome(of: result), directory: output)
    } catch {
      return StandaloneRun(outcome: .broke(CommandFailure(error).message), directory: output)
    }
  }

  private static func outcome(of result: CommandResult) -> StandaloneRun.Outcome {
    if result.succeeded { return .passed }
    let lines = result.output.textLines.filter { !$0.hasBytePrefix("The logs are in") }
    if result.ending == .exited(1),
      let bug = lines.lazy.compactMap({ $0.removingBytePrefix("BUG: ") }).first
    {
      return .showedBug(bug)
    }
    return .broke((lines + result.errors.textLines).last ?? "\(result.ending)")
  }
}
