import Applications
import Harness
import Judging

/// The findings about a user's programs.
struct ApplicationSection {
  private static let blindSpots =
    "The wire cannot show a message that never left the application, or what a consumer did with "
    + "one that it received."

  let result: ApplicationResult

  init?(_ run: RunResult) {
    guard let result = run.judgement.application else { return nil }
    self.result = result
  }

  private static func recovery(of program: ApplicationRecord.Program) -> String? {
    program.recoveries == 0 ? nil : Readable.duration(program.longestRecovery)
  }

  private static func title(of finding: ApplicationFinding) -> String {
    "\(Readable.sentence(finding.clause)) (\(finding.kind.rawValue))"
  }

  private static func tone(of finding: ApplicationFinding) -> Tone {
    finding.kind.verdict == .valid ? .plain : finding.kind.verdict.tone
  }

  private static func details(of finding: ApplicationFinding) -> [String] {
    let (unit, _, remedy) = finding.kind.words
    return [unit == nil ? Readable.sentence(finding.example) : "First: " + finding.example]
      + (remedy.isEmpty ? [] : ["Remedy: " + remedy])
  }

  var blocks: [Block] {
    let rows = result.programs.enumerated().map { index, program -> [RichText] in
      let counts =
        [program.published, program.received, program.recoveries].map(Readable.count) + [
          Self.recovery(of: program) ?? Readable.absent
        ]
      return [.link("\(index + 1)", to: "apps/\(index + 1).log"), .code(program.command)]
        + counts.map(RichText.text)
    }
    let columns: [DataTable.Column] =
      ["program", .text("command")]
      + ["published", "received", "recoveries", "longest recovery"].map { .figure($0) }
    return [
      .items(
        result.findings.map {
          [RichText.strong(Self.title(of: $0)).toned(Self.tone(of: $0))]
            + Self.details(of: $0).map(RichText.text)
        }),
      .table(DataTable("Programs, with links to their output", columns, rows: rows)),
      .note(.text(Self.blindSpots)),
    ]
  }

  func lines(_ layout: SummaryLayout) -> [String] {
    var lines = result.programs.enumerated().flatMap { index, program in
      layout.paragraph(
        "Program \(index + 1) (\(Readable.shortened(program.command, to: 40))): published "
          + "\(Readable.count(program.published)), "
          + "received \(Readable.count(program.received))"
          + (Self.recovery(of: program).map { ", recovered within " + $0 } ?? ""), limit: 2)
    }
    for finding in result.findings {
      lines += layout.paragraph(Self.title(of: finding), limit: 2, tone: Self.tone(of: finding))
      lines += Self.details(of: finding).flatMap {
        layout.paragraph($0, limit: 3, first: "  ", rest: "    ")
      }
    }
    return lines + layout.paragraph(Self.blindSpots, limit: 2, tone: .faint)
  }
}
