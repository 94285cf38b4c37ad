import Digests
import Environment
import Evidence
import Harness
import Hosts
import Judging
import Locks
import Program
package import Rehearsal
package import Requests
import Store

/// One `rehearse` entry of a nightly file. It becomes a cell of the night's plan with one record,
/// so its findings are tracked like those of the matrix.
package final class NightRehearsal: Sendable {
  private struct State: Sendable {
    var rehearser: Rehearser?
    var isCancelled = false
  }

  private let cell: Cell
  private let plan: RehearsalPlan
  private let command: String
  private let observe: @Sendable (Rehearser.Event) -> Void
  private let state = Lock(State())

  /// The rehearsals of a file, checked like `stoat rehearse`.
  package static func resolve(
    in file: NightlyFile, isDryRun: Bool, notices: Notices,
    observe: @escaping @Sendable (Rehearser.Event) -> Void
  ) async throws -> [NightRehearsal] {
    var all: [NightRehearsal] = []
    for entry in file.rehearsals {
      let assignments = try file.assignments(ofRehearsal: entry)
      do {
        var input = RehearsalInput()
        try OptionReader.read(assignments, into: &input, by: OptionReader<RehearsalInput>.all)
        let plan = try await RehearsalPlan(input, isDryRun: isDryRun, notices: notices)
        try plan.checkConsent()
        let next = NightRehearsal(
          plan, entry, words: assignments.flatMap(\.words), observe: observe)
        if !all.contains(where: { $0.cell.id == next.cell.id }) { all.append(next) }
      } catch {
        let failure = CommandFailure(error)
        throw file.failure(
          at: entry.first?.line, "rehearse: " + failure.message,
          status: failure.status == ExitStatus.unavailable ? failure.status : ExitStatus.corrupt)
      }
    }
    return all
  }

  private init(
    _ plan: RehearsalPlan, _ entry: [MatrixValue], words: [String],
    observe: @escaping @Sendable (Rehearser.Event) -> Void
  ) {
    let options = entry.map { Cell.Setting($0.name, $0.shown) }
    let lines = ["rehearse"] + options.map { "\($0.name) \($0.value)" }.sorted()
    cell = Cell(
      id: CellID(digest: SHA256Digest.of(Array(lines.joined(separator: "\n").utf8)).description),
      label: "rehearse, " + CellLabels.label(of: options),
      settings: [Cell.rehearsalSetting] + options)
    command = ([ProgramName.quoted, "rehearse"] + words.map(ShellWord.quoted)).joined(
      separator: " ")
    (self.plan, self.observe) = (plan, observe)
  }

  /// Rehearses, unless the night has already done so. A cancelled rehearsal records nothing.
  func run(_ id: NightID, in store: NightStore) async throws {
    var night = try store.night(id).plan
    if night.cells.contains(where: { $0.id == cell.id }) || state.withLock({ $0.isCancelled }) {
      return
    }
    let run = PlannedRun(cell: cell.id, seed: 1, purpose: .fresh)
    var record = RunRecord(
      run: run, state: .failed, started: Int(WallClock.unixNanoseconds() / 1_000_000_000))
    let clock = MonotonicClock()
    do {
      let rehearser = try Rehearser(
        plan, runsDirectory: store.runsDirectory(of: id), command: command, observe: observe)
      record.directory = rehearser.files.collection.directory.path.lastPathName
      state.withLock { $0.rehearser = rehearser }
      if state.withLock({ $0.isCancelled }) { return }
      record.outcome = RunOutcome(try await rehearser.run())
      record.state = .finished
    } catch {
      record.errors = [CommandFailure(error).message]
    }
    if state.withLock({ $0.isCancelled }) { return }
    record.duration = clock.now() - .zero
    night.cells.append(cell)
    night.runs.append(run)
    try store.save(night)
    try store.save(record, of: id)
  }

  /// Returns what could not be stopped.
  func cancel() async -> [String] {
    let rehearser = state.withLock { state in
      state.isCancelled = true
      return state.rehearser
    }
    return await rehearser?.stop() ?? []
  }
}

extension Cell {
  fileprivate static let rehearsalSetting = Setting("rehearse", "true")

  var isRehearsal: Bool { settings.contains(Self.rehearsalSetting) }
  /// Whether the night plans and repeats its runs, unlike those of a search or a rehearsal.
  var isOfMatrix: Bool { !isExploration && !isRehearsal }
}

extension RunOutcome {
  /// Each run of the rehearsal has findings of its own, so that accepting one hides no other.
  init(_ result: RehearsalResult) {
    self.init(
      verdict: result.verdict, system: "RabbitMQ " + result.versions.joined(separator: " to "),
      reproduce: result.command)
    for run in result.runs {
      let loss = run.account.total.lost > 0 ? run.trouble : nil
      for (name, detail) in [("loss", loss), ("failure", run.account.problems.first)] {
        let signature = FindingSignature(
          queueType: nil, guarantee: "migration-\(name)" + (run.injection.map { "-" + $0 } ?? ""))
        if let detail {
          findings.append(RunFinding(signature, detail: detail))
        } else if run.account.doubts.isEmpty, run.account.problems.isEmpty {
          held.append(signature)
        }
      }
    }
    let settings = FindingSignature(queueType: nil, guarantee: "migration-settings")
    if !result.rejectedSettings.isEmpty {
      findings.append(RunFinding(settings, detail: result.headline))
    } else if !result.isOfFirstFormat {
      held.append(settings)
    }
    explanations = findings.map {
      FindingExplanation(
        signature: $0.signature, kind: .unexplained, sentence: "The rehearsal failed: " + $0.detail)
    }
    inconclusive =
      result.runs.lazy.flatMap(\.account.doubts).first
      ?? (result.verdict == .unknown ? result.headline : nil)
  }
}
