import Harness
@testable import Judging
import Operations
import Testing

/// Limits on times are judged by the user's bound, and written as people write them.
struct ThresholdTests {
  /// An outage of 10.6 s in 40 s of load, which cannot test the plan's limit of 60 s.
  private static var short: CompareResult {
    var result = SampleResult.compare
    result.run.queues[2].findings[3].judgement = .notExercised("a pause of 60 s is allowed")
    result.run.queues[2].findings[3].exercises = [Exercise(.offeredMilliseconds, 40_000)]
    return result
  }

  @Test(arguments: [
    ("quorum:longest-unavailability<15s", true), ("quorum:longest-unavailability<10.7s", true),
    ("quorum:longest-unavailability<10.5s", false), ("quorum:longest-unavailability<0.5m", true),
    ("quorum:longest-unavailability <= 10.6 s", true), ("quorum:recovery-heal-1<1m30s", true),
    ("quorum:recovery-heal-1 < 1 min 30 s quorum:valid", true),
    // No outage in 40 s of load can exceed these.
    ("quorum:longest-unavailability<40s", false), ("quorum:longest-unavailability<1m30s", false),
    ("QUORUM:Longest-Unavailability<15S Run:INVALID", true), ("classic:confirmed=1523", true),
    ("Quorum:Integrity=HELD", true),
  ])
  func theUsersBoundDecides(text: String, isMet: Bool) throws {
    #expect(try Expectation(parsing: text).isMet(by: Self.short) == isMet)
  }

  @Test func aFigureStillNeedsEvidence() throws {
    let expectation = try Expectation(parsing: "quorum:longest-unavailability<15s")
    var (late, idle, unproved) = (Self.short, Self.short, Self.short)
    late.run.judgement.doubtTimes("the harness was late")
    idle.run.queues[2].findings[0].judgement = .notExercised("a fault met no traffic")
    unproved.run.timeline.faults = []
    #expect([late, idle, unproved].map { expectation.isMet(by: $0) } == [false, false, false])
  }

  @Test func aLimitThatAnEarlierReleaseRecordedAsNotMetStillOpens() throws {
    var result = Self.short
    result.expectation = try Expectation(parsing: "quorum:longest-unavailability<15s")
    let text = ResultsFile.text(result).replacing("\"met\": true", with: "\"met\": false")
    #expect(try ResultsFile.read(text).outcomes?.map(\.isMet) == [false])
  }
}
