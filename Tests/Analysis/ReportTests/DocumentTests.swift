import Judging
import Testing

@testable import Report

@Suite struct DocumentTests {
  private func formats(_ body: [Block]) -> [String] {
    let document = Document("Title", opening: [], body: body)
    return [document.html(), document.markdown, document.text(TerminalStyle(colour: false))]
  }

  private static func blocks(_ text: String) -> [Block] {
    let line = RichText.text(text)
    return [
      .section(text, [.text("x")]), .fold("x", [.text(text)]), .columns([.text(text)]),
      .banner(text, .bad, [line]), .note(line), .items([["x", line]]), .facts([(text, line)]),
      .table(DataTable(text, ["x", .figure(text)], texts: [[text, text]])),
      .table(DataTable(text, [.text(text)], texts: [[text]])),
      .paragraph(.strong(text) + .link(text, to: "x")),
    ]
  }

  @Test func everyWriterShowsEveryBlockAsText() throws {
    for block in Self.blocks("<b>needle\u{1B}\n# |") {
      let all = formats([block])
      #expect(
        all.allSatisfy { $0.contains("needle") && !$0.contains("\u{1B}") && !$0.contains("\n# |") })
      #expect(try ParsedXML(all[0]).all("b").isEmpty)
      #expect(!all[1].contains("<b>"))
    }
  }

  @Test func aSectionWithoutContentIsOmitted() {
    let empty: [Block] = [
      .text(nil), .list([""]), .facts([]), .code([]), .table(DataTable("t", ["c"], texts: [])),
    ]
    #expect(
      formats([.section("Outer", id: "outer", [.section("Inner", empty), .fold("Fold", empty)])])
        == formats([]))
  }

  @Test func onlyAPageShowsItsAlternative() {
    let all = formats([.page([.text("needle")], otherwise: [.text("haystack")])])
    #expect(all.map { $0.contains("needle") } == [true, false, false])
    #expect(all.map { $0.contains("haystack") } == [false, true, true])
  }

  @Test(arguments: [("stoat-node", "embedded broker"), ("simulated", "simulator")])
  func stoatsOwnBrokerIsNamedAndHasNoFalseDate(stored: String, shown: String) {
    var result = SampleResult.compare
    result.run.identity.systemName = stored
    result.run.identity.startedAtUnixNanoseconds = 0
    let report = RunReport(result)
    for text in [report.html, report.markdown, report.text(.unwrapped)] {
      #expect(text.contains(shown) && !text.contains("\(stored) 3.10.8") && !text.contains("1970-"))
      #expect(text.contains("not evidence about RabbitMQ") || text.contains("not RabbitMQ"))
    }
  }
}
