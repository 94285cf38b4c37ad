import Environment
import Harness
@testable import Judging
import Operations
import TestNeeds
import Testing

@testable import Report

struct MarkdownReportTests {
  private let text = RunReport(SampleResult.compare, files: SampleResult.files).markdown

  @Test func theSectionsAreInOrder() {
    let headings = text.split(separator: "\n").filter { $0.hasPrefix("#") }
    #expect(
      headings == [
        "# Classic, mirrored and quorum queues of rabbitmq 3.10.8 in the scenario “losing”",
        "## Claims", "## What Stoat changed", "## Results by queue type",
        "## Violations", "### mirrored: at-least-once",
        "### classic: bounded-unavailability (not required)",
        "### mirrored: flagged-redelivery (not required)", "## Not tested or unknown",
        "### Warnings", "## Threats to validity", "## Faults", "## Control run without faults",
        "## Environment and events", "## Files",
      ])
  }

  @Test func theOpeningFitsAComment() throws {
    let result = SampleResult.compare
    let text = RunReport(result, scenarioSummary: "Isolates <one> node.").markdown
    let opening = try #require(text.split(separator: "\n## ").first)
    #expect(opening.split(separator: "\n").count <= 25)
    #expect(opening.contains(MarkdownText.plain(RunSummary(result).headline)))
    #expect(opening.contains("| lost | 0 | 97 | 0 |") && opening.contains("Isolates \\<one\\>"))
    #expect(text.ranges(of: result.run.reproduce).count == 1)
  }

  @Test(
    .needs(.time),
    arguments: [
      "| lost | 0 | 97 | 0 |", "| lost: never delivered | 0 | 97 | 0 |",
      "| median-latency | – | 1.73 ms | – |",
      "- No recovery after restart of classic: nothing was offered.",
      "| longest outage, n2 | – | 4.98 s | – |", "| nacked | – | – | 7 |",
      "| Every confirmed message is delivered (`at-least-once`) | held (1 run) | "
        + "violated (97 confirmed messages lost) | held (1 run) |",
      "| verdict | no claim | invalid | valid |",
      "    stoat compare --system rabbitmq --schedule losing --seed 1",
      "- 16.3 s: message 3.211 \\| as above",
      "| 0 | isolate n1 | leader of the mirrored queue | load + 5.0 s | 5.8 s | ✓ verified | "
        + "4 of 4 links hold bytes back (61,440 bytes) |  |",
      "| 2 | kill n1 | same as fault 0 | load + 22.0 s | 22.8 s | ✓ verified | "
        + "process 4711 is gone |  |",
      "- **net tick time**: 5 s", "- **kernel**: Linux 6.1 \\| x86\\_64",
      "- **started**: 2025-01-31 09:05:00 UTC", "- **seed**: 1",
      "- the recording loop was 180 ms late once (bound 500 ms)",
      "- classic and quorum: exclusive-hold not tested, no message was delivered twice",
      "- `runs/2025-01-31-losing-1/report.md`: this report with all its evidence",
    ])
  func aLineIsThere(line: String) {
    #expect(text.split(separator: "\n").contains { $0 == line })
  }

  @Test(arguments: [
    "Stoat set the net tick time to 5 s, not the default 60 s.",
    "**TCP proxies, not a network.**", "**A kill is not a power failure.**", "**One machine.**",
    "**Faults not tested:** one-way partitions, slow links",
  ])
  func aThreatIsNamed(start: String) {
    #expect(text.contains("- " + start))
  }

  @Test func aRunOnHostsIsNoRunOnOneMachine() {
    var result = SampleResult.compare
    result.run.environment += [
      EnvironmentSetting("host of n1", "ada, 10.0.0.1, /srv/stoat"),
      EnvironmentSetting("host of n2", "bob, 10.0.0.2, /srv/stoat"),
      EnvironmentSetting("cuts between nodes", "by nftables"),
    ]
    let text = RunReport(result).markdown
    #expect(text.contains("The nodes ran on ada and bob, and the clients on"))
    #expect(text.contains("**Packet filters between nodes, TCP proxies for clients.**"))
    #expect(!text.contains("**One machine.**") && !text.contains("not a network"))
  }

  @Test func whatWasNotTriedDependsOnTheRun() {
    let text = RunReport(CompareResult(run: SampleResult.control)).markdown
    #expect(text.contains("**Faults not tested:** partitions, node kills, restarts,"))
    #expect(text.contains("**No control run.**"))
    #expect(!text.contains("A kill is not a power failure"))
    #expect(text.contains("The scenario has no faults."))
  }

  @Test func everyTableIsRectangularWhateverTheTexts() {
    var result = SampleResult.compare
    let nasty = "a|b `c` *d* <e>\nf \\"
    result.run.queues[1].findings[0].witnesses[0].text = nasty
    result.run.environment = [EnvironmentSetting(nasty, nasty)]
    result.run.identity.planDigest = nasty
    result.run.timeline.faults[1].event.detail = nasty
    result.run.timeline.brokerEvents[0].event.detail = nasty
    result.run.queues[0].findings[3].judgement = .unknown(nasty)
    var columns: Int?
    for line in RunReport(result).markdown.split(
      separator: "\n", omittingEmptySubsequences: false)
    {
      guard line.hasPrefix("|") else {
        columns = nil
        continue
      }
      let count = line.replacing("\\\\", with: "").replacing("\\|", with: "").filter { $0 == "|" }
        .count
      #expect(count == columns ?? count, "\(line)")
      columns = count
    }
  }

  @Test(arguments: [
    ("plain", "`plain`"), ("a`b", "``a`b``"), ("`", "`` ` ``"), ("a|b", "`a\\|b`"), ("", ""),
  ])
  func codeSpans(text: String, expected: String) {
    #expect(MarkdownText.code(text) == expected)
  }

  @Test(arguments: [
    ("~~s~~ &amp; $x$", #"\~\~s\~\~ \&amp; \$x\$"#), ("*\u{308}", "\\*\u{308}"),
    ("https://a.example WWW.a.example", #"https\://a.example WWW\.a.example"#),
    ("to a@b.example", "to `a@b.example`"), ("orders@shop", "orders@shop"),
    ("1. a", #"1\. a"#), ("- a", #"\- a"#),
  ])
  func namesStayText(text: String, expected: String) {
    #expect(MarkdownText.plain(text) == expected)
  }
}
