import Testing

@testable import Nightly

@Suite struct NightLogTests {
  private let cell = sampleCell("losing")

  private func output(width: Int?, isQuiet: Bool = false) -> [String] {
    let progress = NightRunner.Progress(
      done: 1, planned: 4, active: ["a\u{1B}[2J", String(repeating: "b", count: 100)],
      elapsed: .seconds(30), remaining: .milliseconds(90_500))
    let record = sampleRecord(cell, seed: 5, findings: [sampleLoss])
    let events: [NightRunner.Event] = [
      .ended(record, cell), .progress(progress), .progress(progress), .warning("left over"),
    ]
    var log = NightLog(terminalWidth: width, isQuiet: isQuiet)
    var texts: [String] = []
    for event in events { texts.append(log.text(for: event)) }
    texts.append(log.finish())
    return texts
  }

  @Test func aFileGetsOneLinePerRun() {
    let line = "[1/4] losing, seed 5: invalid, 1 finding; about 90 s left\n"
    #expect(output(width: nil) == ["", line, "", "stoat: warning: left over\n", ""])
  }

  @Test func aTerminalGetsAStatusLineThatFitsAndIsErased() {
    let texts = output(width: 40)
    let erase = "\r\u{1B}[K"
    let status = String(texts[2].dropFirst(erase.count))
    #expect(status.hasPrefix("[1/4] about 90 s left") && status.count == 39)
    #expect(!status.contains("\u{1B}"))
    #expect(texts[3] == erase + "stoat: warning: left over\n" + status)
    #expect(texts[4] == erase)
  }

  @Test func aQuietLogHasOnlyWarnings() {
    #expect(output(width: 40, isQuiet: true).joined() == "stoat: warning: left over\n")
  }
}
