import Environment
import Foundation
import Harness
import HistoryFormats
import Operations
import Store
import TestNeeds
import TestSupport
import Testing

@testable import RunFiles
@testable import Judging
@testable import Report

/// Whoever is asked about a run says the same: the check for people, for programs, of single
/// guarantees, results.json, report.html, JUnit, the table, the matrix, expectations and the page
/// about many runs; over random plans and histories. STOAT_RANDOM_RUNS says how many.
@Suite struct RouteAgreementTests {
  private static let count =
    ProcessInfo.processInfo.environment["STOAT_RANDOM_RUNS"].flatMap(UInt64.init) ?? 20

  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
  }

  @Test(.needs(.time)) func everyRouteSaysTheSame() throws {
    var seen: [Verdict: Int] = [:]
    var (idle, claims, told) = (0, 0, 0)
    var results: [CompareResult] = []
    for seed in 0..<Self.count {
      let directory = RunDirectory(existing: scratch.file("run"))
      try? FileManager.default.removeItem(atPath: directory.path)
      let run = RandomRun(seed: seed)
      try write(run, to: directory)
      if seed % 3 == 0 {
        try write(
          RandomRun(seed: seed, isControl: true),
          to: RunDirectory(existing: directory.path + "/control"))
      }
      let result = try CheckedHistory(ofDirectory: directory.path).result
      seen[result.verdict, default: 0] += 1
      idle += result.run.judgement.traffic.isEmpty ? 0 : 1
      claims += result.run.queues.contains { $0.deciding != $0.required.inOrder } ? 1 : 0
      told += result.run.kinds.contains { RunLosses(result.run, $0) != nil } ? 1 : 0
      try checkers(directory, result, seed)
      try documents(result, seed)
      matrix(result, seed)
      try expectations(result, seed)
      results.append(result)
      results[results.count - 1].run.identity.directory = "runs/\(seed)"
    }
    together(results)
    // All this says nothing if all runs are alike.
    #expect(seen.count == 3 && idle > 0 && claims > 0 && told > 0, "\(seen) \(idle) \(claims)")
  }

  private func write(_ run: RandomRun, to directory: RunDirectory) throws {
    try FileManager.default.createDirectory(
      atPath: directory.path, withIntermediateDirectories: true)
    try SmallFile.replace(directory.plan, with: Array(run.plan.canonicalText.utf8))
    try SmallFile.replace(directory.history, with: run.history.encoded())
  }

  /// `check --json` and `check --checker` of everything that decides.
  private func checkers(
    _ directory: RunDirectory, _ result: CompareResult, _ seed: UInt64
  ) throws {
    let judged = try CheckedHistory(ofDirectory: directory.path)
    #expect(judged.result.verdict == result.verdict, "seed \(seed)")
    let run = result.run
    let deciding = Guarantee.allCases.filter { guarantee in
      run.queues.contains { $0.decides(guarantee) }
    }
    guard !deciding.isEmpty, !run.queues.allSatisfy(\.required.isEmpty) else { return }
    let choices = try CheckerSuite.choices(named: deciding.map(\.rawValue))
    let alone = try HistoryCheck(ofDirectory: directory.path).judged(for: choices)
    let lines = choices.map { alone.line(about: "f", of: $0) }
    // Where a guarantee is asked of one queue only, the line is also about the others.
    let worst = lines.map(\.verdict).max() ?? .unknown
    #expect(worst >= run.verdict, "seed \(seed): \(lines.map(\.plainText))")
    if run.verdict == .invalid { #expect(worst == .invalid) }
    let isOfAll = deciding.allSatisfy { guarantee in
      run.queues.allSatisfy { $0.decides(guarantee) }
    }
    if isOfAll { #expect(worst == run.verdict, "seed \(seed): \(lines.map(\.plainText))") }
  }

  /// results.json, the reports, JUnit, the table.
  private func documents(_ result: CompareResult, _ seed: UInt64) throws {
    let verdict = result.verdict
    let read = try ResultsFile.read(ResultsFile.text(result))
    #expect(read.verdict == verdict && read.run.verdict == result.run.verdict, "seed \(seed)")
    #expect(read.run.doubts == result.run.doubts, "seed \(seed)")
    let style = TerminalStyle(colour: false, width: 100)
    for told in [result, read] {
      #expect(RunReport(told).text(style).contains("Verdict: \(verdict.rawValue)"))
      #expect(RunReport(told).markdown.contains("**Verdict: \(verdict.rawValue).**"))
      page(told, seed)
      let junit = JUnitReport([told]).text
      #expect(junit.contains("<failure ") == (verdict == .invalid), "seed \(seed): \(junit)")
      #expect(verdict != .unknown || junit.contains("<error "), "seed \(seed)")
      #expect(verdict != .valid || !junit.contains("<error "), "seed \(seed): \(junit)")
      let row = CampaignTable([told]).text
      #expect(row.contains("| \(told.run.verdict.rawValue) |"), "seed \(seed): \(row)")
      unasked(told, seed)
    }
  }

  /// report.html: the verdict, and what each queue lost.
  private func page(_ result: CompareResult, _ seed: UInt64) {
    let text = RunReport(result, traces: nil).html
    let verdict = result.verdict
    #expect(text.contains("<title>\(verdict.rawValue): "), "seed \(seed)")
    let title = verdict == .invalid ? "The test found " : Readable.sentence(verdict.rawValue) + "<"
    let banner = "<strong>\(verdict.symbol) \(title)"
    #expect(text.contains(banner), "seed \(seed)")
    let row = text.split(separator: "</tr>").first { $0.contains(">lost</th>") } ?? ""
    for type in result.run.queueTypes {
      guard let losses = type.losses, losses.confirmed > 0 else { continue }
      let isKnown = losses.total > 0 || result.run.doubtAboutMoreLosses(of: type.kind) == nil
      let cell = isKnown ? Readable.count(losses.total) : "unknown"
      #expect(row.contains(">\(cell)</td>"), "seed \(seed): \(row)")
    }
  }

  /// What was violated without being required is named.
  private func unasked(_ result: CompareResult, _ seed: UInt64) {
    let summary = PlainSummary(result).text
    for queue in result.run.queues {
      for finding in queue.findings
      where finding.judgement == .violated && !queue.decides(finding.guarantee) {
        #expect(summary.contains(finding.guarantee.rawValue), "seed \(seed): \(summary)")
      }
    }
  }

  /// Nothing is held in the matrix that was not in the run, and losses are counted in all pages.
  private func matrix(_ result: CompareResult, _ seed: UInt64) {
    let claims = ClaimResult.all(in: result)
    for kind in result.run.kinds {
      let queues = result.run.queues(of: kind)
      for guarantee in Guarantee.allCases {
        let status = claims.first { $0.kind == kind && $0.claim == .guarantee(guarantee) }?.status
        let found = queues.compactMap { result.run.judgement.judgement(of: guarantee, for: $0) }
        #expect(status != .violated || found.contains(.violated) || result.control != nil)
        if status == .held {
          #expect(found.contains(.held) && !found.contains(.violated), "seed \(seed)")
        }
      }
      let losses = result.run.losses(of: kind)
      let told = RunLosses(result.run, kind)
      if let losses, losses.total > 0 { #expect(told?.lost == losses.total, "seed \(seed)") }
      let words = PlainSummary(result).losses
      if told == nil || told?.lost ?? 0 > 0 { #expect(!words.contains("\(kind) lost none")) }
    }
  }

  /// Expectations say what the reports say, and what says that nothing bad happened has its
  /// evidence.
  private func expectations(_ result: CompareResult, _ seed: UInt64) throws {
    let run = result.run
    func isMet(_ text: String) throws -> Bool { try Expectation(parsing: text).isMet(by: result) }
    for verdict in Verdict.allCases {
      #expect(try isMet("run:\(verdict.rawValue)") == (run.verdict == verdict), "seed \(seed)")
    }
    for kind in run.kinds {
      let name = kind.rawValue
      let queues = run.queues(of: kind)
      let isValid = run.doubts.isEmpty && queues.allSatisfy { $0.verdict == .valid }
      #expect(try isMet("\(name):valid") == isValid, "seed \(seed)")
      let total = run.losses(of: kind)?.total ?? 0
      #expect(try isMet("\(name):lost>0") == (total > 0), "seed \(seed)")
      let isHeld = queues.allSatisfy {
        run.judgement.judgement(of: .atLeastOnce, for: $0) == .held
      }
      let confirmed = queues.contains { $0.count(.confirmed) ?? 0 > 0 }
      let hasEvidence = confirmed && total == 0 && isHeld && run.judgement.shortcomings.isEmpty
      #expect(try isMet("\(name):lost=0") == hasEvidence, "seed \(seed)")
      #expect(try isMet("\(name):lost<1") == hasEvidence, "seed \(seed)")
      #expect(try isMet("\(name):at-least-once=held") == isHeld, "seed \(seed)")
    }
  }
}

extension [Guarantee] {
  fileprivate var inOrder: [Guarantee] { Guarantee.allCases.filter(contains) }
}
