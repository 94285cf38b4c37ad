import Harness
@testable import Judging
import Operations
import Testing

@testable import Report

struct CampaignTableTests {
  /// The sample with three repeats of which nobody can tell.
  private static var first: CompareResult {
    var result = SampleResult.compare
    result.run.queues[1].measures.removeAll { $0.key == .whole(.undecided) }
    result.run.queues[1].measures.append(Measure(.undecided, queue: QueueID(1), .count(3)))
    return result
  }

  private static var second: CompareResult {
    var result = first
    result.run.identity.seed = 0xDEAD_BEEF
    result.control = nil
    result.run.queues[1].measures.removeAll { $0.key == .whole(.lost) }
    result.run.queues[1].measures.append(Measure(.lost, queue: QueueID(1), .count(0)))
    result.run.queues[1].findings[0].judgement = .unknown("not drained")
    result.run.queues[2].measures = []
    return result
  }

  @Test func noQueueTypeIsValidInARunThatIsInDoubt() {
    var result = SampleResult.compare
    #expect(CampaignTable([result]).totals[2].plainText.hasSuffix("Verdict valid in 1."))
    result.run.warnings.append(RunWarning(.truncated, "the history ends early"))
    #expect(CampaignTable([result]).totals[2].plainText.hasSuffix("Verdict unknown in 1."))
  }

  @Test func seedsSideBySide() {
    let table = CampaignTable([Self.first, Self.second])
    // The table of claims follows.
    let parts = table.text.split(separator: "\n\n")
    let (text, unrequired) = (
      parts.prefix(2).joined(separator: "\n\n") + "\n", table.totals[3].plainText
    )
    #expect(parts[2].contains("Every confirmed message is delivered"))
    #expect(unrequired.contains("bounded-unavailability in 2 runs"))
    #expect(unrequired.contains("mirrored flagged-redelivery in 2 runs"))
    #expect(
      text == """
        | seed | classic lost | classic confirmed | classic duplicates | classic longest outage \
        | mirrored lost | mirrored confirmed | mirrored duplicates | mirrored longest outage \
        | quorum lost | quorum confirmed | quorum duplicates | quorum longest outage \
        | verdict | control |
        | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: \
        | --- | --- |
        | 1 | 0 | 1,523 | 0 / 0 / 0 | 35.8 s | **97** | 2,030 | 12 / 85 / 3 | 5.31 s | 0 | 2,011 \
        | 30 / 0 / 0 | 10.6 s | invalid | valid |
        | 3735928559 | 0 | 1,523 | 0 / 0 / 0 | 35.8 s | ? | 2,030 | 12 / 85 / 3 | 5.31 s | – | – \
        | – | – | unknown | – |

        - **classic** lost confirmed messages in 0 of 2 runs: 0 of 3,046. No claim.
        - **mirrored** lost confirmed messages in 1 of 1 run: 97 of 2,030; 1 more run cannot tell. \
        Verdict unknown in 1 and invalid in 1.
        - **quorum** lost confirmed messages in 0 of 1 run: 0 of 2,011; 1 more run cannot tell. \
        Verdict valid in 2.
        - \(unrequired)
        - Control runs valid: 1 of 1. Runs in which every planned fault was verified: 2 of 2.
        - Duplicates are deliveries after the first: with the redelivered flag / definitely \
        without it / without it, but possibly sent first.
        - Changed: Stoat set the net tick time to 5 s, not the default 60 s.

        """)
  }

  @Test func theLossCellHasTheTotalAndItsKinds() {
    var result = SampleResult.compare
    result.run.queues[1].measures.append(
      Measure(.droppedUnacknowledged, queue: QueueID(1), .count(20)))
    let cell = "| **117** (97 never delivered; 20 delivered, then gone) |"
    #expect(CampaignTable([result]).text.contains(cell))
  }

  @Test func nothingToShow() {
    #expect(CampaignTable([]).text == "No runs.\n")
  }
}
