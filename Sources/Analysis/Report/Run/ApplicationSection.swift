import Applications
import Environment
import Harness
import Judging

/// The findings about a user's programs.
struct ApplicationSection {
  private static let blindSpots =
    "The wire cannot show a message that never left the application, or what a consumer did with "
    + "one that it received; --promised-id and --completed-id can."

  let result: ApplicationResult
  private let hasLosses: Bool
  /// Empty if patterns or a check have looked at the processing.
  private let caveats: [String]

  init?(_ run: RunResult) {
    guard let result = run.judgement.application else { return nil }
    self.result = result
    hasLosses = result.lost + run.lostByBroker > 0
    caveats = run.hasApplicationCheck || result.summary?.promised != nil ? [] : [Self.blindSpots]
  }

  private static func recovery(of program: ApplicationRecord.Program) -> String? {
    program.recoveries == 0 ? nil : Readable.duration(program.longestRecovery)
  }

  private static func title(of finding: ApplicationFinding, in result: ApplicationResult? = nil)
    -> String
  {
    let role = finding.isAccepted ? ", accepted" : finding.isExplanation ? ", explanation" : ""
    let name = finding.kind.rawValue + role
    return "\(Readable.sentence(finding.clause(in: result))) (\(name))"
  }

  private static func tone(of finding: ApplicationFinding) -> Tone {
    finding.verdict == .valid ? .plain : finding.verdict.tone
  }

  private static func details(of finding: ApplicationFinding) -> [String] {
    let isCounted = finding.kind.words.unit != nil && finding.kind != .pointMissed
    let isVerbatim = [.checkFailed, .checkInconclusive, .pointMissed].contains(finding.kind)
    var lines = [
      isCounted
        ? "First: " + finding.example
        : isVerbatim ? finding.example : Readable.sentence(finding.example)
    ]
    if !finding.messageIDs.isEmpty, finding.verdict != .valid {
      let others = finding.count - finding.messageIDs.count
      let more = others > 0 ? " and \(Readable.count(others)) more" : ""
      lines.append("IDs: " + finding.messageIDs.joined(separator: ", ") + more)
    }
    return lines + (finding.remedy.isEmpty ? [] : ["Remedy: " + finding.remedy])
  }

  /// What follows the findings.
  private var remarks: [String] {
    var remarks: [String] = []
    if let backlogs = result.summary?.backlogs {
      let parts = backlogs.map {
        "\(Readable.count($0.count)) from \($0.queue)" + ($0.hasConsumer ? "" : " (no consumer)")
      }
      remarks.append(
        parts.isEmpty
          ? "The programs left no backlog."
          : "Stoat drained the backlog: \(parts.joined(separator: ", ")).")
    }
    if hasLosses { remarks.append("To list the lost messages: stoat check RUN --explain") }
    return remarks
  }

  private var points: [ApplicationRecord.PointOutcome] { result.summary?.points ?? [] }

  /// Protocol points against programs.
  private var pointTables: [Block] {
    let programs = result.programs.indices
    let rows = points.grouped(by: \.point).map { own -> [RichText] in
      [.code(own[0].point.rawValue)]
        + programs.map { program in
          guard let outcome = own.first(where: { $0.program == program }) else {
            return .text("does not apply")
          }
          return outcome.at.map { .text($0.inSeconds) } ?? .strong("not reached")
        }
    }
    let columns: [DataTable.Column] = ["point"] + programs.map { .text(result.label(of: $0)) }
    return rows.isEmpty ? [] : [.table(DataTable("When each point fired", columns, rows: rows))]
  }

  var blocks: [Block] {
    let rows = result.programs.enumerated().map { index, program -> [RichText] in
      let counts =
        [program.published, program.received, program.recoveries].map(Readable.count) + [
          Self.recovery(of: program) ?? Readable.absent
        ]
      let name = "\(index + 1): \(Readable.printable(program.name))"
      return [.link(name, to: "apps/\(index + 1).log"), .code(program.command)]
        + counts.map(RichText.text)
    }
    let columns: [DataTable.Column] =
      ["program", .text("command")]
      + ["published", "received", "recoveries", "longest recovery"].map { .figure($0) }
    return [
      .items(
        result.findings.map {
          [RichText.strong(Self.title(of: $0, in: result)).toned(Self.tone(of: $0))]
            + Self.details(of: $0).map(RichText.text)
        }),
      .table(DataTable("Programs, with links to their output", columns, rows: rows)),
    ] + pointTables + [.list(texts: remarks)] + caveats.map { .note(.text($0)) }
  }

  func lines(_ layout: SummaryLayout) -> [String] {
    var lines = result.programs.enumerated().flatMap { index, program in
      let reached = points.filter { $0.program == index && $0.at != nil }.map(\.point.rawValue)
      let counts = layout.paragraph(
        "Program \(index + 1) (\(Readable.shortened(program.command, to: 40))): published "
          + "\(Readable.count(program.published)), "
          + "received \(Readable.count(program.received))"
          + (Self.recovery(of: program).map { ", recovered within " + $0 } ?? ""))
      let text = "Points: " + reached.joined(separator: ", ")
      return counts + (reached.isEmpty ? [] : layout.paragraph(text, first: "  ", rest: "    "))
    }
    for finding in result.findings {
      lines += layout.paragraph(Self.title(of: finding), tone: Self.tone(of: finding))
      lines += Self.details(of: finding).flatMap {
        layout.paragraph($0, first: "  ", rest: "    ")
      }
    }
    lines += remarks.flatMap { layout.paragraph($0) }
    return lines + caveats.flatMap { layout.paragraph($0, tone: .faint) }
  }
}
