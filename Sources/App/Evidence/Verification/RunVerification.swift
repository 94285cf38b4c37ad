import RunFiles
import CanonicalJSON
import Environment
import Glibc
import Harness
import HistoryFormats
import Judging
import Operations
import Store

/// Whether the files of a run are intact, and whether its results follow from its history.
package struct RunVerification: Sendable {
  /// The questions that are answered separately.
  package enum Question: Hashable, Sendable, CaseIterable {
    case files, results, signature
  }

  /// The outcome of one check.
  package enum Status: Hashable, Sendable {
    case passed, failed
    /// It cannot be decided.
    case unknown
    /// Information that does not affect the answer.
    case note
  }

  /// A recorded verdict that today's rules do not give.
  package struct VerdictChange: Hashable, Sendable {
    var recorded: Verdict
    var today: Verdict
  }

  /// One line of the answer to a question.
  package struct Point: Hashable, Sendable {
    package var question: Question
    package var status: Status
    package var text: String
    /// The runs about which it says that today's rules change their verdict.
    package var changedVerdicts: [VerdictChange] = []
    /// Whether it says that the result may be wrong although it follows from the files.
    package var isWarning = false

    package init(question: Question, status: Status, text: String) {
      self.question = question
      self.status = status
      self.text = text
    }

    package init(warning text: String) {
      self.init(question: .results, status: .note, text: text)
      isWarning = true
    }
  }

  /// The most differences of one kind that are listed.
  private static let listLimit = 12

  package private(set) var points: [Point] = []
  private let directory: RunDirectory
  private var manifest: RunManifest?

  /// Checks a run directory, or an unpacked bundle. Throws `NoRunError` if it is not a run.
  package init(of path: String, isBundle: Bool = false) throws {
    directory = RunDirectory(existing: path)
    verifyManifest(isBundle: isBundle)
    guard manifest != nil || access(directory.plan, F_OK) == 0 else { throw NoRunError(path: path) }
    do {
      try verifyResults()
    } catch let error as JSONError {
      add(.results, .failed, "results.json: \(error.description)")
    } catch {
      add(.results, .failed, "\(error)")
    }
  }

  package var isGood: Bool? { Self.isGood(points) }

  /// False if a check failed; otherwise nil if one could not be decided.
  package static func isGood(_ points: [Point]) -> Bool? {
    if points.contains(where: { $0.status == .failed }) { return false }
    return points.contains { $0.status == .unknown } ? nil : true
  }

  /// Such as `today's rules change the verdict from valid to invalid`; nil if they change none.
  package static func verdictChanges(in points: [Point]) -> String? {
    let all = points.flatMap(\.changedVerdicts)
    let changes = all.grouped(by: \.self).map { same in
      let runs = all.count == 1 ? "" : " of \(Readable.counted(same.count, "run"))"
      return "the verdict\(runs) from \(same[0].recorded.rawValue) to \(same[0].today.rawValue)"
    }
    return changes.isEmpty ? nil : "today's rules change " + Readable.list(changes)
  }

  private mutating func add(_ question: Question, _ status: Status, _ text: String) {
    points.append(Point(question: question, status: status, text: text))
  }

  private mutating func verifyManifest(isBundle: Bool) {
    do {
      manifest = try RunManifest(in: directory)
    } catch {
      return add(.files, .failed, "\(error)")
    }
    guard let manifest else {
      return add(.files, .unknown, "there is no \(RunManifest.name), so changes cannot be detected")
    }
    let differences = manifest.differences(in: directory, isBundle: isBundle)
    for difference in differences { add(.files, .failed, difference.description) }
    if differences.isEmpty {
      add(.files, .passed, "\(manifest.count) files match the SHA-256 digests of the manifest")
    }
    if !isBundle, RunManifest.entries(in: directory).contains(where: RunManifest.isDerived) {
      add(.files, .note, "derived files such as explained/ are not covered by the manifest")
    }
  }

  private mutating func verifyResults() throws {
    guard manifest != nil || access(directory.results, F_OK) == 0 else {
      return add(
        .results, .unknown, "there is no results.json; stoat check --partial checks the history")
    }
    let recheck = try ResultRecheck(directory)
    try verifyHistory(of: recheck.run)
    let outcome = try recheck.compare { !isWrittenByThisProgram(recheck.recorded) }
    guard outcome.unexplained.isEmpty else {
      list(outcome.unexplained, as: .failed, prefix: "results.json: ") { recorded, computed in
        "is \(recorded), but the plan and the history give \(computed)"
      }
      return describeAddedGuarantees(of: recheck)
    }
    var text = "results.json: the counts and verdicts follow from the plan and the history"
    if !outcome.corrected.isEmpty { text += ", under the rules of the release that wrote it" }
    if !recheck.added.areConfirmed {
      text += ", except for those marked below"
    } else if outcome.corrected.contains(where: { !$0.correction.isReproduced }) {
      text += ", except for those marked ?"
    }
    if let warning = HistoryCheck.applicationWarning(about: directory.path) {
      points.append(Point(warning: warning))
    }
    add(.results, .passed, text)
    let change = VerdictChange(recorded: recheck.recorded.verdict, today: recheck.today.verdict)
    if change.recorded != change.today { points[points.count - 1].changedVerdicts = [change] }
    for (correction, changes) in outcome.corrected { describe(correction, changes) }
    describeAddedGuarantees(of: recheck)
    verifyReports(of: recheck)
  }

  /// Names the added guarantees whose recorded findings are not confirmed.
  private mutating func describeAddedGuarantees(of recheck: ResultRecheck) {
    for guarantee in recheck.added.foreign {
      add(
        .results, .unknown,
        "\(guarantee.rawValue): not checked again, because \(ForeignGuarantees.reason)"
          + recheck.recorded.dependence(on: guarantee))
    }
    for (guarantee, changes) in recheck.added.changed {
      let isOwn = isWrittenByThisProgram(recheck.recorded)
      let cause =
        isOwn
        ? "results.json was changed, or the checker is not deterministic"
        : "the checker may have changed since"
      add(
        .results, isOwn ? .failed : .unknown,
        "\(guarantee.rawValue): the added checker gives another result than the recorded one; "
          + cause + recheck.recorded.dependence(on: guarantee))
      listChanges(changes)
    }
  }

  /// Whether the history reaches its end, or was already truncated when the run was judged.
  private mutating func verifyHistory(of run: RecheckedRun) throws {
    var start: [UInt8] = []
    try OpenFile.reading(run.directory.history)
      .read(at: 0, count: HistoryFormat.magic.count, into: &start)
    let digests =
      start == HistoryFormat.magic
      ? "; its blocks are chained by SHA-256" : "; its format stores no digests"
    if run.judged.truncation == nil {
      add(.files, .passed, "history.stoat: complete\(digests)")
    } else if run.recorded.warnings.contains(where: { $0.kind == .truncated }) {
      add(.files, .passed, "history.stoat: truncated, as it was when the run was checked\(digests)")
    } else {
      add(.files, .failed, "history.stoat: truncated since the run was checked")
    }
  }

  /// A manifest without a writer leaves the program that made the run.
  private func isWrittenByThisProgram(_ recorded: CompareResult) -> Bool {
    guard let own = RunManifest.thisProgram else { return false }
    if let writer = manifest?.writer { return writer == own }
    return recorded.run.environment.contains { $0.value == own }
  }

  /// Shows the recorded answer and today's, verdicts first. Of added values only violations show.
  private mutating func describe(
    _ correction: CheckerCorrection, _ changes: [ResultFacts.Difference]
  ) {
    let remark = correction.isReproduced ? "" : "; the recorded answer cannot be recomputed"
    add(
      .results, correction.isReproduced ? .note : .unknown,
      "changed since that release: \(correction.summary)\(remark)")
    let shown = changes.filter { change in
      switch correction {
      case .addedFigures, .addedLiveness:
        change.computed == "violated" || change.place.hasSuffix("verdict")
      case .effectRules, .accountRules: !change.place.contains(".witnesses[")
      case .brokerEvents: change.place.hasSuffix("verdict")
      default: true
      }
    }
    let verdicts = shown.filter { $0.place.hasSuffix("verdict") }
    let others = shown.filter { !$0.place.hasSuffix("verdict") }
    listChanges(verdicts + others)
  }

  private mutating func listChanges(_ changes: [ResultFacts.Difference]) {
    list(changes, as: .note, prefix: "  ") { recorded, computed in
      "was recorded as \(recorded) and is now \(computed)"
    }
  }

  private mutating func list(
    _ differences: [ResultFacts.Difference], as status: Status, prefix: String,
    _ sentence: (String, String) -> String
  ) {
    for difference in differences.prefix(Self.listLimit) {
      let recorded = Readable.shortened(difference.recorded ?? "missing", to: 80)
      let computed = Readable.shortened(difference.computed ?? "nothing", to: 80)
      add(.results, status, "\(prefix)\(difference.place) \(sentence(recorded, computed))")
    }
    let more = differences.count - Self.listLimit
    if more > 0 { add(.results, status, "\(prefix)and \(more) more") }
  }

  /// Only the program that rendered a report is certain to render the same bytes again.
  private mutating func verifyReports(of recheck: ResultRecheck) {
    for report in ResultFiles(recheck.reported).reports(in: directory) {
      let name = report.path.lastPathName
      let expected = Array(report.text.utf8)
      let found: [UInt8]? = try? SmallFile.readIfFits(report.path, limit: expected.count)
      if found == expected {
        add(.results, .passed, "\(name): identical to a report rendered from these results")
      } else if access(report.path, F_OK) != 0 {
        add(.results, manifest == nil ? .unknown : .failed, "\(name): missing")
      } else if isWrittenByThisProgram(recheck.recorded) {
        add(.results, .failed, "\(name): differs from what this program rendered for these results")
      } else if manifest == nil {
        add(.results, .unknown, "\(name): not checked; another version of Stoat rendered it")
      } else {
        add(
          .results, .note,
          "\(name): checked only by its digest; another version of Stoat rendered it")
      }
    }
  }
}
