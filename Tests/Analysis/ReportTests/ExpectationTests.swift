import Harness
@testable import Judging
import Operations
import Testing

@testable import Report

struct ExpectationTests {
  @Test(arguments: [
    ("mirrored:lost>0", true, "97"),
    ("mirrored:lost>=98", false, "97"),
    ("mirrored:lost<98", true, "97"),
    ("mirrored:lost<=97", true, "97"),
    ("mirrored:lost=97", true, "97"),
    ("mirrored:lost!=97", false, "97"),
    ("quorum:lost=0", true, "0"),
    ("plain:confirmed>=1523", true, "1,523"),
    ("quorum:longest-unavailability<15s", true, "10.6 s"),
    ("quorum:longest-unavailability<=10600ms", true, "10.6 s"),
    ("quorum:longest-unavailability<10600000000ns", false, "10.6 s"),
    ("quorum:recovery-heal-1<=120ms", true, "120 ms"),
    ("mirrored:longest-unavailability-n2<5s", true, "4.98 s"),
    ("mirrored:recovery-heal-1-n2<5s", false, "recovery-heal-1-n2 was not measured"),
    ("quorum:valid", true, "valid"),
    ("mirrored:invalid", true, "invalid"),
    ("mirrored:valid", false, "invalid"),
    ("run:invalid", true, "invalid"),
    ("run:unknown", false, "invalid"),
    ("control:valid", true, "valid"),
    ("plain:overlapping-holds=0", false, "overlapping-holds was not measured"),
    (
      "plain:recovery-start-3<1s", false,
      "no recovery-start-3: nothing was offered"
    ),
  ])
  func evaluation(text: String, isMet: Bool, actual: String) throws {
    let outcomes = try Expectation(parsing: text).outcomes(for: SampleResult.compare)
    #expect(
      outcomes == [ExpectationOutcome(term: text, isMet: isMet, actual: actual)])
  }

  @Test func allTermsAreEvaluatedInOrder() throws {
    let expectation = try Expectation(
      parsing: "  mirrored:lost>0\tquorum:valid \n plain:confirmed>=9999 ")
    let outcomes = expectation.outcomes(for: SampleResult.compare)
    #expect(outcomes.map(\.isMet) == [true, true, false])
    #expect(outcomes.map(\.line).last == "NOT met: plain:confirmed>=9999 (1,523)")
  }

  @Test(arguments: [
    ("control:valid", "there was no control run"),
    ("quorum:valid", "the run had no quorum queue"),
    ("quorum:lost=0", "the run had no quorum queue"),
  ])
  func whatIsMissingMeetsNothing(text: String, actual: String) throws {
    var result = SampleResult.compare
    result.control = nil
    result.run.queues.removeAll { $0.kind == .quorum }
    let outcome = try #require(
      try Expectation(parsing: text).outcomes(for: result).first)
    #expect(!outcome.isMet)
    #expect(outcome.actual == actual)
  }

  @Test func queuesOfAKindCountTogether() throws {
    var result = SampleResult.compare
    result.run.queues.append(SampleResult.mirrored)
    let expectation = try Expectation(
      parsing: "mirrored:lost=194 mirrored:longest-unavailability=5310ms mirrored:invalid")
    #expect(expectation.outcomes(for: result).map(\.isMet) == [true, true, true])
    result.run.queues[1].measures.removeAll { $0.key == .whole(.lost) }
    #expect(expectation.outcomes(for: result).map(\.isMet) == [false, true, true])
  }

  @Test(arguments: [
    ("", "the expectation is empty; write for example \"mirrored:lost>0 quorum:valid\""),
    (
      "quorum",
      "invalid expectation \"quorum\": a term needs a ':', as in \"mirrored:lost>0\" or "
        + "\"quorum:valid\""
    ),
    (
      "mirored:lost>0",
      "invalid expectation \"mirored:lost>0\": unknown subject \"mirored\" "
        + "(did you mean \"mirrored\"?); known: plain, mirrored, quorum, stream, run, control"
    ),
    (
      "run:vaild",
      "invalid expectation \"run:vaild\": unknown verdict \"vaild\" (did you mean \"valid\"?); "
        + "known: valid, unknown, invalid"
    ),
    (
      "mirrored:lost",
      "invalid expectation \"mirrored:lost\": \"lost\" needs a comparison, as in \"lost>0\""
    ),
    (
      "mirrored:lost=>0",
      "invalid expectation \"mirrored:lost=>0\": \"=>\" is not a comparison; use one of "
        + "> >= < <= = !="
    ),
    (
      "mirrored:lost>many",
      "invalid expectation \"mirrored:lost>many\": \"many\" is not an integer"
    ),
    (
      "mirrored:lost>5s",
      "invalid expectation \"mirrored:lost>5s\": lost is a count; write it without \"s\""
    ),
  ])
  func badInput(text: String, message: String) {
    let error = #expect(throws: ExpectationError.self) { try Expectation(parsing: text) }
    #expect(error?.description == message)
  }

  @Test(arguments: ["5", "9223372036854775807s", "-1s", "soon"])
  func aBadDurationIsNamed(value: String) {
    let error = #expect(throws: ExpectationError.self) {
      try Expectation(parsing: "quorum:longest-unavailability<\(value)")
    }
    #expect(error?.description.contains("\"\(value)\" is not a duration") == true)
  }

  @Test(arguments: [
    ("mirrored:losst>0", "lost"), ("plain:atempts>0", "attempts"),
    ("quorum:longest-unavailabilty<1s", "longest-unavailability"), ("quorum:vlaid", "valid"),
  ])
  func aNearNameIsSuggested(text: String, name: String) {
    let error = #expect(throws: ExpectationError.self) { try Expectation(parsing: text) }
    #expect(error?.description.contains("(did you mean \"\(name)\"?)") == true)
  }

  @Test(arguments: [
    "run:lost>0", "control:lost=0", "plain:lost-n1>0", "plain:recovery-kill-2<1s", "mirrored:",
    ":lost>0", "mirrored:>0", "a:b:c",
  ])
  func otherNonsenseIsRejected(text: String) {
    #expect(throws: ExpectationError.self) { try Expectation(parsing: text) }
  }

  /// What says that nothing bad happened has its evidence, and what was surely lost is lost
  /// however.
  @Test func whatSaysThatNothingHappenedNeedsEvidence() throws {
    func isMet(_ text: String, _ change: (inout RunResult) -> Void) throws -> Bool {
      var result = SampleResult.compare
      change(&result.run)
      return try Expectation(parsing: text).isMet(by: result)
    }
    for term in ["quorum:lost=0", "quorum:lost<1", "quorum:lost<=5", "quorum:lost!=7"] {
      #expect(try isMet(term) { _ in })
      #expect(try !isMet(term) { $0.queues[2].findings[0].judgement = .unknown("x") })
      #expect(try !isMet(term) { $0.queues[2].findings[0].judgement = .notExercised("x") })
      #expect(try !isMet(term) { $0.queues[2].findings.removeFirst() })
      #expect(try !isMet(term) { $0.timeline.faults = [] })
    }
    #expect(try !isMet("quorum:valid") { $0.timeline.faults = [] })
    #expect(try isMet("quorum:unknown") { $0.timeline.faults = [] })
    // A sure loss needs no more.
    #expect(try isMet("mirrored:lost>0") { $0.timeline.faults = [] })
    #expect(
      try isMet("mirrored:lost=99") {
        $0.queues[1].measures.append(
          Measure(.droppedUnacknowledged, queue: QueueID(1), .count(2)))
      })
    // The least number of losses is known, the highest is not.
    let open: (inout RunResult) -> Void = {
      $0.queues[1].measures.append(Measure(.undrainedConfirmed, queue: QueueID(1), .count(3)))
    }
    #expect(try isMet("mirrored:lost>=97", open))
    #expect(try !isMet("mirrored:lost<=97", open))
    #expect(try !isMet("quorum:unflagged=0") { $0.queues[2].findings[2].judgement = .unknown("x") })
    #expect(
      try isMet("quorum:exclusive-hold=not-exercised mirrored:exclusive-hold=unknown") { _ in })
    #expect(try isMet("mirrored:flagged-redelivery=violated quorum:integrity=held") { _ in })
  }

  /// What a scenario expects excuses nothing else.
  @Test func anExpectationAccountsOnlyForWhatItForetells() throws {
    let expectation = try Expectation(parsing: "mirrored:lost>0 quorum:valid")
    #expect(expectation.accounts(for: SampleResult.compare))
    var other = SampleResult.compare
    other.run.queues[1].findings[1].judgement = .violated
    #expect(expectation.isMet(by: other) && !expectation.accounts(for: other))
    other = SampleResult.compare
    other.control?.queues[0].findings[0].judgement = .violated
    #expect(expectation.isMet(by: other) && !expectation.accounts(for: other))
    let calm = try Expectation(parsing: "quorum:lost=0")
    #expect(calm.isMet(by: SampleResult.compare) && !calm.accounts(for: SampleResult.compare))
    #expect(try Expectation(parsing: "mirrored:invalid").accounts(for: SampleResult.compare))
  }

  @Test func whatWasExpectedIsRecorded() throws {
    var result = SampleResult.compare
    result.expectation = try Expectation(parsing: "mirrored:lost>0 quorum:valid")
    let text = ResultsFile.text(result)
    #expect(try ResultsFile.read(text) == result)
    let forged = text.replacing(
      "\"met\": true,\n    \"terms\"", with: "\"met\": false,\n    \"terms\"")
    #expect(forged != text && (try? ResultsFile.read(forged)) == nil)
    let style = TerminalStyle(colour: false, width: 100)
    for report in [
      RunReport(result).text(style), RunReport(result).markdown,
      RunReport(result, traces: nil, files: []).html,
    ] {
      #expect(report.contains("mirrored:lost") && report.contains("met: "))
    }
  }
}
