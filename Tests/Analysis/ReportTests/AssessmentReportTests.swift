import Environment
import Harness
@testable import Judging
import Operations
import SystemControl
import TestSupport
import Testing

@testable import Report

/// The verdict and the pages of an assessment, from constructed results.
@Suite struct AssessmentReportTests {
  static func result(
    _ name: String, mirrored: Judgement = .held, quorum: Judgement = .held,
    guarantee: Guarantee = .atLeastOnce, faults: [String] = ["kill", "isolate"],
    version: String = "4.2.5"
  ) -> CompareResult {
    func queue(_ id: UInt32, _ kind: QueueKind, _ judgement: Judgement) -> QueueResult {
      let isLoss = guarantee == .atLeastOnce && judgement == .violated
      var findings = [SampleResult.finding(id, guarantee, judgement)]
      if guarantee != .atLeastOnce {
        findings.append(SampleResult.finding(id, .atLeastOnce, .held))
      }
      return SampleResult.queue(
        id, kind, required: findings.map(\.guarantee), findings: findings,
        SampleResult.counts(id, confirmed: 500, lost: isLoss ? 97 : 0))
    }
    var run = SampleResult.control
    run.identity = SampleResult.identity(name, seconds: 30)
    run.schedule = PlannedSchedule(name: name, steps: [])
    run.identity.systemVersion = version
    if name != "none" {
      run.schedule.steps = faults.enumerated().map {
        PlannedStep(id: FaultID(UInt32($0)), at: .zero, name: $1, target: "n1")
      }
      run.timeline.faults = run.schedule.steps.flatMap { step in
        [FaultStage.began, .proved].map {
          FaultRecord(
            at: .zero, FaultEvent(fault: step.id, name: step.name, stage: $0, nodes: [], detail: "")
          )
        }
      }
    }
    run.queues = [queue(0, .mirrored, mirrored), queue(1, .quorum, quorum)]
    return CompareResult(run: run)
  }

  static func scenario(
    _ results: [CompareResult], role: AssessedScenario.Role = .fault
  ) -> AssessedScenario {
    var scenario = AssessedScenario(name: "fault", title: "A <b>fault</b> | [x](y)", role: role)
    scenario.results = results
    return scenario
  }

  static func assessment(_ scenarios: [AssessedScenario]) -> Assessment {
    let policy = Mirroring(replicas: 2, syncMode: .manual, promoteOnFailure: .always)
    let queues = [QueueKind.mirrored, .quorum].enumerated().map { id, kind in
      QueuePlan(
        id: QueueID(UInt32(id)), name: kind.rawValue, kind: kind, mirroring: policy, groupSize: 0,
        required: [])
    }
    let second = Duration.seconds(1)
    var plan = TestPlan(
      name: "none", seed: 1, cluster: SampleResult.cluster, leader: NodeID(1), queues: queues,
      workload: WorkloadPlan(name: "queue", settings: WorkloadSettings(defaultsOf: [])),
      schedule: FaultSchedule(name: "none", steps: []), load: second,
      deadlines: Deadlines(
        open: second, operation: second, confirm: second, recovery: second, drain: second),
      criteria: Criteria(minimumConfirmed: 100, unavailabilityBound: second))
    plan.cluster.configuration.omitted = [
      OmittedSetting(.argument, key: "x-max-priority", reason: "no", isUnsupportedByQuorum: true),
      OmittedSetting(.conf, key: "listeners.tcp.default", reason: "Stoat sets the listeners"),
    ]
    var baseline = AssessedScenario(name: "none", title: "No faults", role: .baseline)
    baseline.results = [result("none")]
    return Assessment(plan: plan, scenarios: [baseline] + scenarios, budget: .seconds(1200))
  }

  private static func report(_ assessment: Assessment) -> AssessmentReport {
    var links: [String: String] = [:]
    for result in assessment.results {
      links[result.run.identity.directory] = "\(result.run.identity.name) 1/report.html"
    }
    return AssessmentReport(assessment, links: links)
  }

  static func page(_ assessment: Assessment) throws -> ParsedXML {
    try ParsedXML(String(report(assessment).html.dropFirst("<!DOCTYPE html>\n".count)))
  }

  @Test func onlyLossFromMirroredQueuesUnderFaultsIsAccepted() {
    let bug = AssessedScenario.Role.bug(KnownBug.all[0])
    let corrupt = Self.result("a", mirrored: .violated, guarantee: .integrity)
    let excluded = AssessedScenario(name: "a", title: "A", role: .fault, exclusion: "no mirrors")
    let cases: [(AssessedScenario, Verdict)] = [
      (Self.scenario([Self.result("a")]), .valid),
      (Self.scenario([Self.result("a", mirrored: .violated)]), .valid),
      (excluded, .unknown),
      (Self.scenario([Self.result("a")], role: bug), .unknown),
      (Self.scenario([Self.result("none", mirrored: .violated)], role: .baseline), .invalid),
      (Self.scenario([corrupt]), .invalid),
      (Self.scenario([Self.result("a", quorum: .violated)]), .invalid),
      (Self.scenario([Self.result("a", quorum: .violated)], role: bug), .invalid),
      (Self.scenario([Self.result("a", mirrored: .violated, quorum: .unknown("?"))]), .unknown),
      (Self.scenario([]), .unknown),
    ]
    for (place, (scenario, verdict)) in cases.enumerated() {
      #expect(Self.assessment([scenario]).verdict == verdict, "case \(place)")
      let junit = JUnitReport(Self.assessment([scenario])).text
      let shown: Verdict =
        junit.contains("<failure") ? .invalid : junit.contains("<error") ? .unknown : .valid
      #expect(shown == verdict, "case \(place)")
    }
  }

  @Test func aMoveIsRecommendedOnlyOnEvidence() {
    let lossy = Self.scenario([Self.result("a", mirrored: .violated)])
    #expect(Recommendation(Self.assessment([lossy])) == .move)
    #expect(
      Recommendation(Self.assessment([Self.scenario([Self.result("a", quorum: .violated)])]))
        == .wait)

    var half = lossy
    half.results[0].run.queues.removeLast()
    half.targetPlan = Self.assessment([]).plan
    var failedImport = Self.assessment([lossy])
    failedImport.migration.trial = ProposalTrial(queues: 1, policies: [], omittedBindings: 0)
    failedImport.migration.trial?.outcome = .failed
    let open = Self.scenario([Self.result("b", quorum: .unknown("?"))])
    for assessment in [[], [lossy, half], [lossy, open]].map(Self.assessment) + [failedImport] {
      #expect(
        ![.move, .wait].contains(Recommendation(assessment)) && assessment.verdict == .unknown)
    }
  }

  @Test(arguments: [["cut-clients"], ["kill"], ["isolate", "restart"], ["kill", "pause"]])
  func aMoveNeedsACrashAndAPartition(faults: [String]) {
    var assessment = Self.assessment([Self.scenario([Self.result("a", faults: faults)])])
    #expect(![.move, .wait].contains(Recommendation(assessment)) && assessment.verdict == .unknown)
    assessment.scenarios[1].isChosen = true
    #expect(![.move, .wait].contains(Recommendation(assessment)) && assessment.verdict == .valid)
    (assessment.scenarios[1].isChosen, assessment.formatVersion) = (false, 1)
    #expect(assessment.verdict == .valid)
  }

  @Test func aMoveNeedsTheLossBugsOfItsVersion() {
    let run = Self.result("a", version: "3.13.7")
    var assessment = Self.assessment([Self.scenario([run])])
    assessment.scenarios[0].results[0].run.identity.systemVersion = "3.13.7"
    for bug in KnownBug.all.prefix(2) {
      #expect(Self.report(assessment).markdown.contains("the known loss bug \(bug.scenario)"))
      #expect(Recommendation(assessment) != .move)
      assessment.scenarios.append(Self.scenario([run], role: .bug(bug)))
    }
    #expect(Recommendation(assessment) == .move)
  }

  @Test func theRecommendationNamesItsRouteAndMetadataStore() {
    var (today, target) = (Self.result("a", version: "3.13.7"), Self.result("a"))
    today.run.queues.removeLast()
    target.run.queues.removeFirst()
    target.run.environment = [EnvironmentSetting(SettingKey.metadataStore.rawValue, "Khepri")]
    var assessment = Self.assessment([Self.scenario([today, target])])
    assessment.scenarios.removeFirst()
    let text = Self.report(assessment).markdown
    for part in ["in a new cluster of 4.2.5 with Khepri", "bugs of 3.13.7", "keeps Mnesia"] {
      #expect(text.contains(part))
    }
  }

  @Test func theAnswerNamesAllowedLosses() throws {
    var result = Self.result("a")
    result.run.queues[0].measures.append(Measure(.droppedByPolicy, queue: QueueID(0), .count(12)))
    let page = try Self.page(Self.assessment([Self.scenario([result])]))
    let answer = try #require(page.all("header").first).text
    #expect(answer.contains("dropped 12 messages on purpose"))
  }

  @Test func lossesAreAddedAndAnUnknownIsNeverZero() throws {
    let runs = [
      Self.result("a", mirrored: .violated),
      Self.result("b", mirrored: .violated, quorum: .unknown("the drain timed out")),
    ]
    let page = try Self.page(Self.assessment([Self.scenario(runs)]))
    let lost = page.all("td").filter { $0.attributes["data-label"]?.hasSuffix("lost") == true }
    #expect(lost.map(\.text) == ["0", "0", "194", "unknown"])
    let answer = try #require(page.all("header").first).text
    #expect(answer.contains("194") && answer.contains("quorum queues have no conclusive result"))
    #expect(page.all("li").contains { $0.text.contains("the drain timed out") })
    let links = Set(page.values(of: "href"))
    #expect(links == ["none%201/report.html", "a%201/report.html", "b%201/report.html"])
  }

  @Test func userTextStaysText() throws {
    let assessment = Self.assessment([Self.scenario([Self.result("a")])])
    let page = try Self.page(assessment)
    #expect(page.all("b").isEmpty && page.all("th").contains { $0.text.contains("<b>fault</b>") })
    #expect(Self.report(assessment).markdown.contains(#"\<b\>fault\</b\> \| \[x\](y)"#))
  }

  @Test func unsupportedKeysAndOmissionsAreListedSeparately() throws {
    let page = try Self.page(Self.assessment([]))
    let keys = page.all("dt").map(\.text)
    #expect(keys == ["ha-mode", "ha-params", "ha-sync-mode", "x-max-priority"])
    #expect(page.all("code").first?.text == "listeners.tcp.default")
  }

  @Test func aKnownBugHasOneOfFourStates() throws {
    let cases: [([CompareResult], String)] = [
      ([Self.result("a"), Self.result("b", quorum: .violated)], "Reproduced in 1 of 2"),
      ([Self.result("a")], "Not reproduced"),
      ([Self.result("a", quorum: .unknown("?"))], "Inconclusive"), ([], "Not run"),
    ]
    let bug = KnownBug.all[0]
    for (runs, state) in cases {
      let page = try Self.page(Self.assessment([Self.scenario(runs, role: .bug(bug))]))
      #expect(page.all("dd").contains { $0.text.hasPrefix(state) }, "\(state)")
      #expect(page.values(of: "href").contains(bug.links[0]))
    }
  }

  @Test func theSummaryFitsOneScreen() {
    let faults = (1...30).map { Self.scenario([Self.result("f\($0)", mirrored: .violated)]) }
    let text = Self.report(Self.assessment(faults))
      .summary(style: TerminalStyle(colour: false, width: 80), exitCode: 0, page: "a/b.html")
    let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
    #expect(lines.count <= 24 && lines.allSatisfy { $0.count <= 80 }, "\(text)")
    #expect(text.hasSuffix("a/b.html"))
  }

  @Test(arguments: [
    ("uncommitted-tail", "4.0.6", "4.0.7"), ("many-consumers", "4.1.0", "4.1.1"),
    ("same-leader-again", "3.8.9", "3.10.0"), ("leader-change-while-down", "4.3.0-rc.1", "4.2.5"),
    ("drain-master", "3.8.9", "3.8.7"), ("consumer-priority", "4.0.5", "3.13.7"),
    ("resubscribe", "3.10.8", "unknown"),
    ("resubscribe", "3.11.0", "3.11.1"), ("resubscribe", "3.10.0", "3.10.9"),
    ("reset-peers", "4.2.9", "4.3.0"),
  ])
  func bugsAreSelectedByVersion(scenario: String, affected: String, unaffected: String) throws {
    let bug = try #require(KnownBug.all.first { $0.scenario == scenario })
    #expect(bug.affects(affected) && !bug.affects(unaffected))
  }
}
