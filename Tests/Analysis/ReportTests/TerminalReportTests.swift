import Environment
import Harness
@testable import Judging
import Operations
import Testing

@testable import Report

struct TerminalReportTests {
  private static let escape: Character = "\u{1B}"

  private static func text(
    _ result: CompareResult = SampleResult.compare, colour: Bool = false, width: Int = 100
  ) -> String {
    let style = TerminalStyle(colour: colour, width: width)
    return RunReport(result, files: SampleResult.files).text(style)
  }

  private static func unpadded(_ text: String) -> [String] {
    text.split(separator: "\n").map { $0.split(separator: " ").joined(separator: " ") }
  }

  @Test func theSectionsAreInOrder() {
    let titles = ["Violations:", "Not tested or unknown:", "Warnings:"]
    let expected = titles + ["Control run without faults:", "Files:", "Reproduce:"]
    let lines = Self.text().split(separator: "\n").map(String.init)
    #expect(lines.filter { expected.contains($0) } == expected)
    #expect(lines.first == "rabbitmq 3.10.8 · scenario losing · seed 1 · took 3 min 34 s")
    #expect(lines.last == "Verdict: invalid (classic: no claim, mirrored: invalid, quorum: valid)")
  }

  @Test(arguments: [
    "attempts 2,040 2,040 2,040", "confirmed 1,523 2,030 2,011", "lost 0 97 0",
    "lost: never delivered 0 97 0", "unconfirmed and undelivered 12 8 8", "not sent 502 0 0",
    "missing redelivered flag 0 85 0", "overlapping holds – 61 –", "nacked – – 7",
    "longest outage 35.8 s 5.31 s 10.6 s", "recovery after restart – 1.24 s 2.05 s",
    "at-least-once held violated held", "flagged-redelivery not tested not promised held",
    "classic lost 0 of 812, mirrored lost 0 of 809, quorum lost 0 of 811.",
    "mirrored: at-least-once:", "classic: bounded-unavailability (not required):",
    "- 16.3 s: message 3.211 | as above",
    "stoat compare --system rabbitmq --schedule losing --seed 1",
    "- classic and quorum: exclusive-hold not tested, no message was delivered twice",
    "- the recording loop was 180 ms late once (bound 500 ms)",
    "- runs/2025-01-31-losing-1/results.json: the same for programs",
  ])
  func aLineIsThere(line: String) {
    #expect(Self.unpadded(Self.text()).contains(line))
  }

  @Test func withoutColourThereIsNoEscape() {
    #expect(!Self.text().contains(Self.escape))
    #expect(Self.text(colour: true).contains(Self.escape))
  }

  @Test func colourChangesNothingElse() throws {
    let escapes = try Regex("\u{1B}\\[[0-9;]*m")
    let plain = Self.text(colour: true).replacing(escapes, with: "")
    #expect(plain == Self.text())
  }

  @Test func lossesAreRedOnlyWhereThereAreSome() {
    let coloured = Self.text(colour: true)
    #expect(coloured.contains("\u{1B}[1;31m97\u{1B}[0m"))
    #expect(!coloured.contains("\u{1B}[1;31m0\u{1B}[0m"))
  }

  @Test(arguments: [10, 40, 50, 60, 72, 80, 99, 100, 300])
  func linesKeepToTheWidth(width: Int) {
    let bound = min(max(width, 40), 100)
    for line in Self.text(width: width).split(separator: "\n") where line.count > bound {
      let isUnbreakable =
        line.contains("stoat compare ") || line.contains("runs/") || line.contains("https:")
      let isSingleColumn = line.hasPrefix("  ") && line.count <= 48
      #expect(isUnbreakable || isSingleColumn, "\(line)")
    }
  }

  @Test func columnsThatDoNotFitComeBelow() {
    let lines = Self.text(width: 60).split(separator: "\n").map(String.init)
    let headings = lines.filter { $0.hasPrefix("          ") && !$0.contains(":") }
    #expect(
      headings.map { $0.split(separator: " ").map(String.init) } == [
        ["classic", "mirrored"], ["quorum"], ["classic", "mirrored"], ["quorum"],
      ])
    #expect(lines.filter { $0.hasPrefix("  at-least-once  ") }.count == 2)
  }

  @Test func foreignTextCannotCommandTheTerminal() {
    var result = SampleResult.compare
    result.run.identity.systemVersion = "\u{1B}]0;x\u{7}"
    result.run.schedule.name = "a\nb"
    result.run.warnings = [RunWarning(.other, "\u{1B}[2J")]
    result.run.queues[1].findings[0].witnesses[0].text = "\r\u{9B}1A"
    result.run.reproduce = "\u{1B}c"
    let text = Self.text(result)
    #expect(!text.unicodeScalars.contains { $0.value < 32 && $0 != "\n" || $0.value == 0x9B })
    #expect(text.contains("scenario a b"))
  }

  @Test func absentFiguresAreDashes() throws {
    var result = SampleResult.compare
    result.run.queues[2].measures = []
    let text = Self.text(result)
    let line = try #require(text.split(separator: "\n").first { $0.hasPrefix("  lost ") })
    #expect(line.split(separator: " ") == ["lost", "0", "97", "–"])
    #expect(text.contains("quorum was not measured"))
  }

  @Test func openDrainsAreSaid() {
    var result = SampleResult.compare
    result.run.queues[2].measures.removeAll { $0.key == .whole(.undrained) }
    result.run.queues[2].measures.append(Measure(.undrained, queue: QueueID(2), .count(12)))
    #expect(
      PlainSummary(result).text.contains(
        "quorum lost none of 2,011 (the outcome of 12 confirmed messages is unknown: "
          + result.run.queues[2].openReason))
    // Of those that nobody confirmed nothing was promised.
    result.run.queues[2].measures.append(
      Measure(.undrainedConfirmed, queue: QueueID(2), .count(4)))
    #expect(PlainSummary(result).text.contains("of 4 confirmed and 8 unconfirmed messages"))
    // Nobody says that nothing was lost where the guarantee did not hold.
    result.run.queues[2].findings[0].judgement = .unknown("four are open")
    let text = PlainSummary(result).text
    #expect(!text.contains("quorum lost none"))
    #expect(text.contains("lost any of 2,011 is unknown: at-least-once is unknown, since four"))
  }

  @Test func recoveriesOfTheSameKindAreNumbered() {
    var result = SampleResult.compare
    result.run.queues[1].measures.append(SampleResult.time("recovery-heal-7", 1, 900))
    let labels = Self.text(result).split(separator: "\n").filter { $0.hasPrefix("  recovery") }
      .map { $0.prefix(33) }
    #expect(
      labels == [
        "  recovery after heal (fault 1)  ", "  recovery after restart         ",
        "  recovery after heal (fault 7)  ",
      ])
  }

  @Test func severalQueuesOfATypeShareAColumn() {
    var result = SampleResult.compare
    result.run.queues.append(SampleResult.quorum)
    result.run.queues[3].description.name = "second"
    let lines = Self.unpadded(Self.text(result))
    #expect(lines.contains("classic mirrored quorum"))
    #expect(lines.contains("confirmed 1,523 2,030 4,022"))
  }
}
