import Harness
@testable import Judging
import Operations
import Testing

@testable import Report

struct CampaignReportTests {
  /// Seven runs of the losing schedule, in each of which mirrored queues lost, and one of another
  /// schedule in which nobody did and whose fault was not proved.
  private static var results: [CompareResult] {
    var results = (1...7).map { seed in
      var result = SampleResult.compare
      result.run.identity.seed = UInt64(seed)
      result.run.identity.directory = "runs/<\(seed)>"
      result.control = seed == 1 ? result.control : nil
      return result
    }
    var calm = SampleResult.compare
    calm.control = nil
    calm.run.schedule.name = "kill|leader"
    calm.run.identity.directory = "runs/calm"
    calm.run.timeline.faults = []
    for place in calm.run.queues.indices {
      calm.run.queues[place].findings = [
        SampleResult.finding(UInt32(place), .atLeastOnce, .held)
      ]
    }
    results.append(calm)
    return results
  }

  @Test func conclusionsAreAboutRunsWithFaults() {
    let summary = CampaignSummary(Self.results)
    #expect(summary.title == "8 runs of rabbitmq 3.10.8 under 2 scenarios")
    #expect(
      summary.conclusions == [
        "Classic queues lost confirmed messages in 0 of 7 runs with faults: 0 of 10,661; 1 more "
          + "run inconclusive.",
        "Mirrored queues lost confirmed messages in 8 of 8 runs with faults: 776 of 16,240.",
        "Quorum queues lost confirmed messages in 0 of 7 runs with faults: 0 of 14,077; 1 more "
          + "run inconclusive.",
        "Violated but not required: classic bounded-unavailability in 7 runs and mirrored "
          + "flagged-redelivery in 7 runs.",
        "The verdict was unknown in 1 and invalid in 7.",
        "In 1 run a planned fault was not verified; such runs count as not tested unless "
          + "they found a violation.",
      ])
  }

  /// Runs of one schedule say something about others of it.
  @Test func conclusionsAboutOneScheduleHaveBounds() {
    let conclusions = CampaignSummary(Array(Self.results.dropLast())).conclusions
    #expect(conclusions[0].contains("At most 34.8 % of such runs lose messages (95 %"))
    #expect(conclusions[1].contains("At least 65.2 % of such runs lose messages (95 %"))
  }

  /// A run is known by what is in it, not by the path under which it was named.
  @Test func theSameRunCountsOnce() {
    var copy = SampleResult.compare
    copy.run.identity.directory = "a copy"
    copy.control?.identity.directory = "a copy/control"
    var repeated = SampleResult.compare
    repeated.run.identity.duration = .seconds(99)
    let summary = CampaignSummary([
      SampleResult.compare, Self.results[3], copy, repeated, SampleResult.compare,
    ])
    #expect(summary.results.map(\.run.identity.seed) == [1, 1, 4])
    #expect(summary.doubles == 2)
    #expect(
      summary.conclusions.last
        == "The 3 runs have 2 plans: the others repeat one of them. Some runs were named more "
        + "than once; each counts once.")
    #expect(summary.claims().rows[0].cells[1].count(.violated) == 3)
  }

  /// Two runs of one plan lost 97 messages each, 90 of which are the same.
  @Test func repeatsSayWhatTheyLostInCommon() throws {
    var results = [SampleResult.compare, SampleResult.compare]
    results[1].run.identity.directory = "again"
    results[1].run.identity.duration = .seconds(99)
    let numbers = [0..<97, 7..<104].map { range in
      Set(range.map { MessageID(client: ClientID(1), sequence: UInt32($0)) })
    }
    let lost = Dictionary(
      uniqueKeysWithValues: zip(results, numbers).map { result, messages in
        (result.run.identity.directory, LostMessages(ofKind: [.mirrored: messages]))
      })
    let losses = try #require(CampaignSummary(results, lost: lost).repeatedLosses.first)
    #expect(losses.lost == [97, 97] && losses.inEach == 90 && losses.inAny == 104)
    let text = CampaignReport(results, lost: lost).markdown
    #expect(text.contains("| losing | 1 | mirrored | 97 · 97 | 90 | 104 |"), "\(text)")
    let unnamed = try #require(CampaignSummary(results).repeatedLosses.first)
    #expect(unnamed.lost == [97, 97] && unnamed.inEach == nil)
  }

  @Test func sectionsSayWhatDiffers() throws {
    let sections = CampaignSummary(Self.results).sections
    #expect(
      sections[0].rows == [
        ["losing", "classic and mirrored", "7", "0", "7", "0", "0", "0.016"],
        ["losing", "mirrored and quorum", "7", "7", "0", "0", "0", "0.016"],
        ["all with faults", "classic and mirrored", "7", "0", "7", "0", "0", "0.016"],
        ["all with faults", "classic and quorum", "7", "0", "0", "0", "7", "1"],
        ["all with faults", "mirrored and quorum", "7", "7", "0", "0", "0", "0.016"],
      ])
    #expect(
      sections[1].rows.first == [
        "losing", "mirrored", "7", "679", "14,210", "4.8 %", "4.8 % to 4.8 %",
      ])
  }

  @Test func aRunWithAnUnverifiedFaultIsNotCountedAsHeld() {
    let quorum = CampaignSummary(Self.results).claims().rows[0].cells[2]
    #expect(quorum.status == .held && quorum.count(.notTested) == 1)
  }

  @Test func thePageIsWellFormedAndEscapes() throws {
    let page = CampaignReport(Self.results).html
    let body = try #require(page.split(separator: "<!DOCTYPE html>\n").first)
    let document = try ParsedXML(String(body))
    #expect(document.all("h1").map(\.text) == ["8 runs of rabbitmq 3.10.8 under 2 scenarios"])
    #expect(document.all("code").contains { $0.text == "runs/<3>" })
    #expect(
      document.all("h2").map(\.text) == [
        "Claims", "Violations", "Queue types with the same plan", "Other runs",
        "At-least-once: queue types compared in the same runs",
        "Loss rate of confirmed messages", "What Stoat changed", "Runs",
        "Threats to validity",
      ])
    #expect(document.all("td").contains { $0.text.hasPrefix("✗ violatedin 7 of 8 runs") })
    let rest = page.split(separator: "http://www.w3.org/2000/svg").joined()
    #expect(!rest.contains("http://") && !rest.contains("src="))
    let dots = document.all("circle")
    // Twice: for wide and for narrow windows. Two kinds that lost nothing cannot tell in one run.
    #expect(dots.count == 2 * (7 + 8 + 7))
    #expect(dots.count { $0.attributes["class"] == "run lossy" } == 2 * 8)
  }

  @Test func theSameAsMarkdown() {
    let text = CampaignReport(Self.results).markdown
    #expect(text.hasPrefix("# 8 runs of rabbitmq 3.10.8 under 2 scenarios\n\n- **Classic"))
    #expect(text.contains("| losing | mirrored and quorum | 7 | 7 | 0 | 0 | 0 | 0.016 |"))
    #expect(text.contains("violated (in 7 of 8 runs)"))
    #expect(text.contains("kill\\|leader"))
    #expect(CampaignReport([]).markdown == "No runs.\n")
  }

  @Test(arguments: [
    (0.0, "0.0 %"), (0.0004, "< 0.1 %"), (0.1487, "14.9 %"), (1, "100.0 %"), (-0.25, "-25.0 %"),
  ]) func shares(share: Double, text: String) {
    #expect(Readable.share(share) == text)
  }

  @Test(arguments: [(1.0, "1"), (0.25, "0.250"), (0.0156, "0.016"), (0.0009, "< 0.001")])
  func probabilities(value: Double, text: String) {
    #expect(Readable.probability(value) == text)
  }
}
