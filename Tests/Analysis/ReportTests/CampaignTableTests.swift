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

  @Test func seedsSideBySide() {
    let text = CampaignTable([Self.first, Self.second]).text
    #expect(
      text == """
        | seed | plain lost | plain confirmed | plain repeats | plain longest gap | mirrored \
        lost | mirrored confirmed | mirrored repeats | mirrored longest gap | quorum lost \
        | quorum confirmed | quorum repeats | quorum longest gap | verdict | control |
        | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: \
        | --- | --- |
        | 1 | 0 | 1,523 | 0 / 0 / 0 | 35.8 s | **97** | 2,030 | 12 / 85 / 3 | 5.31 s | 0 | 2,011 \
        | 30 / 0 / 0 | 10.6 s | invalid | valid |
        | 3735928559 | 0 | 1,523 | 0 / 0 / 0 | 35.8 s | ? | 2,030 | 12 / 85 / 3 | 5.31 s | – | – \
        | – | – | unknown | – |

        - **plain** lost confirmed messages in 0 of 2 runs: 0 of 3,046. No claim.
        - **mirrored** lost confirmed messages in 1 of 1 run: 97 of 2,030; 1 more run cannot tell. \
        Verdict unknown in 1 and invalid in 1.
        - **quorum** lost confirmed messages in 0 of 1 run: 0 of 2,011; 1 more run cannot tell. \
        Verdict valid in 2.
        - Violated, though nothing requires it: plain bounded-unavailability in 2 runs and \
        mirrored flagged-redelivery in 2 runs.
        - Control runs valid: 1 of 1. Runs in which every planned fault was proved: 2 of 2.
        - Repeats are deliveries after the first one of their message: marked as redelivered / \
        surely unmarked / unmarked, and perhaps sent first, so that nobody can tell.

        """)
  }

  @Test func nothingToShow() {
    #expect(CampaignTable([]).text == "No runs.\n")
  }
}
