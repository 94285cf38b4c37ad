import Environment
import Harness
@testable import Judging
import Operations
import TestNeeds
import Testing

@testable import Report

struct HTMLReportTests {
  private static let synthetic = SyntheticRun.judge(SyntheticRun(publishes: 1_800).history)
  private static let page = RunReport(
    synthetic.result, traces: synthetic.traces, files: SampleResult.files
  ).html

  private static func page(_ result: CompareResult) -> String {
    var traces = RunTraces(of: result.run, queues: result.run.queues.map(\.description))
    traces.observe(TimedEvent(at: SampleResult.at(72), .phase(.done)))
    return RunReport(result, traces: traces, files: SampleResult.files).html
  }

  @Test(.needs(.time)) func thePageIsWellFormedAndItsSectionsAreInOrder() throws {
    let document = try ParsedXML(Self.page)
    #expect(
      document.all("h2").map(\.text) == [
        "What was tested", "Verdict", "Limits of this result", "Reproduce",
        "Claims", "What Stoat changed", "Results by queue type",
        "Throughput and latency", "Message outcomes", "Violations",
        "Not tested or unknown", "Threats to validity", "Faults", "Control run without faults",
        "Environment and events", "Files",
      ])
    #expect(document.all("h1").count == 1)
    #expect(document.elements[0].attributes["lang"] == "en")
    #expect(Self.page.hasPrefix("<!DOCTYPE html>\n<html"))
  }

  @Test func headingsDoNotSkipALevel() throws {
    var last = 0
    for element in try ParsedXML(Self.page).elements {
      guard element.name.count == 2, element.name.hasPrefix("h"),
        let level = Int(element.name.dropFirst())
      else { continue }
      #expect(level <= last + 1, "\(element.text)")
      last = level
    }
    #expect(last > 1)
  }

  @Test func nothingComesFromOutside() throws {
    let document = try ParsedXML(Self.page)
    let loading = ["src", "srcset", "action", "formaction", "data", "poster", "background"]
    #expect(loading.allSatisfy { document.values(of: $0).isEmpty })
    let names = Set(document.elements.map(\.name))
    #expect(names.isDisjoint(with: ["link", "img", "iframe", "object", "embed", "base", "use"]))
    let style = try #require(document.all("style").first).text
    #expect(!style.contains("@import") && !style.contains("url("))
    let address = try Regex("[a-z]+://[^\\s\"<]+")
    let addresses = Self.page.matches(of: address).map { String(Self.page[$0.range]) }
    // A reader may follow a link to what the broker's makers promise; nothing is loaded from there.
    let promises = "https://www.rabbitmq.com/docs/"
    let others = addresses.filter { !$0.hasPrefix(promises) }
    #expect(Set(others) == ["http://www.w3.org/2000/svg"])
    #expect(others.count < addresses.count)
    let links = document.all("a").compactMap { $0.attributes["href"] }
    #expect(links.allSatisfy { $0.hasPrefix("#") || $0.hasPrefix(promises) })
  }

  @Test func everyLinkHasItsTargetAndEveryIdIsUnique() throws {
    let document = try ParsedXML(Self.page)
    let ids = document.values(of: "id")
    #expect(Set(ids).count == ids.count)
    let links = document.values(of: "href").filter { $0.hasPrefix("#") }
    let labels = document.values(of: "aria-labelledby") + document.values(of: "headers")
    var references = links.map { String($0.dropFirst()) }
    for label in labels { references += label.split(separator: " ").map { String($0) } }
    #expect(references.count > 20)
    for reference in references { #expect(ids.contains(reference), "\(reference)") }
  }

  @Test func everyQueueLinksToTheSharedSectionOnLogs() throws {
    var result = Self.synthetic.result
    let witness = Witness(from: SampleResult.at(20), to: SampleResult.at(20), text: "crash")
    result.run.queues = [
      SampleResult.queue(
        0, .mirrored, required: [],
        findings: [
          SampleResult.finding(0, .cleanLogs, .violated, violations: 1, witnesses: [witness])
        ], []),
      SampleResult.queue(
        1, .quorum, required: [],
        findings: [
          SampleResult.finding(1, .cleanLogs, .violated, violations: 1, witnesses: [witness])
        ], []),
    ]
    let document = try ParsedXML(RunReport(result).html)
    let links = document.values(of: "href").filter { $0.contains("clean-logs") }
    #expect(links.count >= 2)
    #expect(Set(links).isSubset(of: document.values(of: "id").map { "#" + $0 }))
  }

  @Test func itIsReadableWithoutAScript() throws {
    let document = try ParsedXML(Self.page)
    #expect(document.all("script").count == 1)
    #expect(document.all("details").count > 5)
    #expect(document.all("details").allSatisfy { $0.attributes["open"] != nil })
    #expect(
      document.elements.allSatisfy { element in
        element.attributes.keys.allSatisfy { !$0.hasPrefix("on") }
      })
  }

  @Test func tablesAndPicturesCanBeHeard() throws {
    let document = try ParsedXML(Self.page)
    #expect(document.all("table").count == document.all("caption").count)
    let scopes = ["col", "row", "colgroup"]
    #expect(document.all("th").allSatisfy { scopes.contains($0.attributes["scope"] ?? "") })
    let pictures = document.all("svg")
    #expect(pictures.count >= 6)
    let descriptions = document.all("desc").map(\.text)
    #expect(document.all("title").count == pictures.count + 1)
    #expect(descriptions.count == pictures.count)
    #expect(
      descriptions.contains { $0.contains("isolate n1 from 10.8 s to 24.8 s. kill n1 from 28.0 s") }
    )
  }

  @Test(arguments: [
    "✗ The test found lost messages", "Mirrored queue: leaders, confirms and losses",
    "Clients tried to publish 1,800 messages in 46.0 s while consuming",
    "isolate n1 from 10.8 s until 24.8 s; verified",
    "stoat compare --system rabbitmq --schedule losing --seed 1", "✓ The totals reconcile",
    "means only that it found no violation", "No consumer ever received it.",
    "4 of 4 directed links", "What Stoat changed",
    "runs/2025-01-31-losing-1/history.stoat",
  ])
  func aReaderFinds(text: String) throws {
    let body = try #require(try ParsedXML(Self.page).all("body").first).text
    #expect(body.contains(text))
  }

  @Test func everyQueueHasItsChartsOnTheSameAxes() throws {
    let document = try ParsedXML(Self.page)
    let figures = document.all("figure").map(\.text)
    #expect(figures.count == 3)
    for (figure, kind) in zip(figures, ["classic", "mirrored", "quorum"]) {
      #expect(figure.hasPrefix(kind))
      #expect(figure.contains("messages/s") && figure.contains("latency"))
      #expect(figure.contains("70 s"))
    }
  }

  @Test func theOpeningHasTheSummaryAndTheCommandOnlyOnce() throws {
    let result = SampleResult.compare
    let page = RunReport(result, traces: nil, scenarioSummary: "Isolates <one> node.").html
    let document = try ParsedXML(page)
    let header = try #require(document.all("header").first).text
    #expect(header.contains("Isolates <one> node."))
    #expect(header.contains(RunSummary(result).headline))
    #expect(document.all("pre").map(\.text) == [result.run.reproduce])
  }

  @Test func aLinearizabilityCounterexampleIsDrawn() throws {
    let minimal = try #require(WitnessHistory.disordered.minimal(.linearizableFIFO))
    var result = SampleResult.compare
    result.run.queues[0].findings.append(
      SampleResult.finding(
        0, .linearizableFIFO, .violated, violations: 1, witnesses: [minimal.original]))
    let document = try ParsedXML(RunReport(result, traces: nil, counterexamples: [minimal]).html)
    #expect(document.all("svg").map { $0.attributes["class"] } == ["diagram"])
    #expect(document.all("text").contains { $0.text == "take (op 2) → 0.1" })
    #expect(document.all("style").count == 1)
  }

  @Test func aPageWithoutAHistorySaysSo() throws {
    let text = RunReport(SampleResult.compare, traces: nil, gap: "the file <x> is gone").html
    let document = try ParsedXML(text)
    let gaps = document.all("p").map(\.text).filter { $0.contains("the file <x> is gone") }
    #expect(gaps.first == "There are no charts: the file <x> is gone.")
    #expect(gaps.count == 1 + SampleResult.faulted.violations.count)
    #expect(document.all("svg").isEmpty)
    #expect(document.all("td").contains { $0.text == "message 3.211 | as above" })
  }

  @Test func aValidRunWithoutAControlIsShortAndSaysWhatIsMissing() throws {
    let body = try #require(
      try ParsedXML(Self.page(CompareResult(run: SampleResult.control))).all("body").first
    ).text
    #expect(body.contains("✓ Valid"))
    #expect(body.contains(PlainSummary(CompareResult(run: SampleResult.control)).verdictReason))
    #expect(body.contains("No faults were injected."))
    #expect(body.contains("There was no control run"))
    #expect(!body.contains("Violations"))
  }

  @Test func aRunWithoutQueuesIsAPageAllTheSame() throws {
    var run = SampleResult.control
    run.queues = []
    run.timeline = RunTimeline()
    let body = try #require(
      try ParsedXML(Self.page(CompareResult(run: run))).all("body").first
    ).text
    #expect(body.contains("? Unknown"))
    #expect(body.contains("no queue was checked"))
  }

  @Test func doubtsAndFaultsWithoutEvidenceStandOut() throws {
    var result = SampleResult.compare
    result.run.queues.remove(at: 1)
    result.run.timeline.faults.removeAll {
      $0.event.stage == .proved && $0.event.fault == FaultID(0)
    }
    let document = try ParsedXML(Self.page(result))
    let body = try #require(document.all("body").first).text
    #expect(body.contains("isolate n1 from 5.8 s until 19.8 s; was not verified"))
    #expect(body.contains("Why the run is not valid"))
    #expect(document.all("td").contains { $0.text == "? not verified" })
    #expect(document.all("td").contains { $0.text == "○ not tested" })
  }
}

struct HostilePageTests {
  static let nasty =
    "</title></style><script>alert('x')</script>\"><b onclick=\"e()\">&amp;\u{0}\u{202E}"

  /// The sample with a hostile text wherever a broker, a file or a user can put one.
  private static var result: CompareResult {
    var result = SampleResult.compare
    result.run.identity.name = nasty
    result.run.identity.systemName = nasty
    result.run.identity.directory = nasty
    result.run.identity.planDigest = nasty
    result.run.schedule.name = nasty
    for step in result.run.schedule.steps.indices {
      result.run.schedule.steps[step].name = nasty
      result.run.schedule.steps[step].target = nasty
    }
    result.run.environment = [EnvironmentSetting(nasty, nasty)]
    for queue in result.run.queues.indices {
      result.run.queues[queue].description.kind = .quorum
      result.run.queues[queue].description.name = nasty
      result.run.queues[queue].measures.append(
        Measure(.other(nasty), queue: QueueID(0), .absent(nasty)))
      for finding in result.run.queues[queue].findings.indices {
        for witness in result.run.queues[queue].findings[finding].witnesses.indices {
          result.run.queues[queue].findings[finding].witnesses[witness].text = nasty
        }
      }
    }
    result.run.queues[0].findings[3].judgement = .unknown(nasty)
    for fault in result.run.timeline.faults.indices {
      result.run.timeline.faults[fault].event.name = nasty
      result.run.timeline.faults[fault].event.detail = nasty
    }
    for event in result.run.timeline.brokerEvents.indices {
      result.run.timeline.brokerEvents[event].event.detail = nasty
    }
    result.run.warnings = RunWarning.Kind.allCases.map { RunWarning($0, nasty) }
    result.run.reproduce = nasty
    return result
  }

  private static var page: String {
    let result = result
    var traces = RunTraces(of: result.run, queues: result.run.queues.map(\.description))
    let message = MessageID(client: ClientID(3), sequence: 210)
    let receipt = Receipt(session: SessionID(0), tag: 1, message: message, redelivered: false)
    let leader = BrokerEvent(kind: .leader, node: NodeID(1), queue: QueueID(1), detail: nasty)
    let events: [Event] = [
      .broker(leader), .delivered(Delivery(queue: QueueID(1), receipt: receipt)),
      .sessionLost(SessionID(0), reason: SessionLoss(nasty)), .phase(.done),
    ]
    for (second, event) in events.enumerated() {
      traces.observe(TimedEvent(at: SampleResult.at(20 + Double(second)), event))
    }
    let files = [ReportFile(nasty, about: nasty)]
    return RunReport(result, traces: traces, files: files, scenarioSummary: nasty).html
  }

  @Test func foreignTextNeverBecomesMarkup() throws {
    let document = try ParsedXML(Self.page)
    #expect(document.all("script").count == 1)
    #expect(document.all("b").isEmpty)
    #expect(document.values(of: "onclick").isEmpty)
    #expect(document.all("style").count == 1)
    #expect(!Self.page.contains("<script>alert"))
    #expect(
      !Self.page.unicodeScalars.contains { $0.value < 32 && $0 != "\n" || $0.value == 0x202E })
    let shown = "</title></style><script>alert('x')</script>\"><b onclick=\"e()\">&amp;"
    let texts = document.all("dd") + document.all("li") + document.all("td") + document.all("code")
    #expect(texts.filter { $0.text.contains(shown) }.count > 20)
  }

  @Test(.needs(.time)) func thePageStaysSmallWhateverTheLengthOfTheTexts() {
    var result = Self.result
    let long = String(repeating: "<&>\"", count: 2_000)
    for event in 0..<RunTimeline.brokerEventLimit {
      result.run.timeline.observe(
        TimedEvent(
          at: SampleResult.at(Double(event)), .broker(BrokerEvent(kind: .healed, detail: long))))
    }
    let traces = RunTraces(of: result.run, queues: [])
    let page = RunReport(result, traces: traces).html
    #expect(page.utf8.count < 3_000_000)
    #expect(page.contains("(6,000 more characters)"))
  }
}

struct LargeRunTests {
  @Test(.needs(.time)) func aRunOfAHundredThousandOperationsHasASmallPage() throws {
    let history = SyntheticRun(publishes: 100_000).history
    #expect(history.events.count > 400_000)
    let (result, traces) = SyntheticRun.judge(history)
    let page = RunReport(result, traces: traces).html
    #expect(page.utf8.count < 460_000)
    #expect(result.run.queues.map { $0.count(.lost) ?? -1 }[1] > 1_000)
    let document = try ParsedXML(page)
    #expect(document.all("svg").count > 6)
    #expect(traces.series.queues.allSatisfy { $0.bins.count <= RunSeries.binLimit })
    #expect(traces.stories.lives.count <= 2 * MessageStories.storiesPerViolation + 4)
  }
}
