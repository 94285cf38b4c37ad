import Planning
import Checkers
import Environment
import Harness
import Judging
import Operations
import Scenarios
import Testing
import VirtualWorld
import Workloads

@testable import Stories

@Suite struct PromptDeliveryTests {
  private func finding(_ history: History, queue: UInt32 = 0) throws -> Finding {
    let report = CheckerSuite.check(
      history, criteria: Story.criteria, checkers: [PromptDelivery.self])
    return try #require(report.finding(.promptDelivery, of: QueueID(queue)))
  }

  // MARK: - Small histories

  /// A message that is delivered so long after its confirm.
  private func story(waiting: Duration) -> Story {
    var story = Story()
    let message = story.publish()
    story.wait(waiting)
    story.deliver(message)
    return story
  }

  @Test func whatComesSoonIsHeld() throws {
    #expect(try finding(story(waiting: .seconds(2)).history).judgement == .held)
  }

  @Test func whatComesLateIsViolated() throws {
    let finding = try finding(story(waiting: .seconds(3)).history)
    #expect(finding.judgement == .violated && finding.violations == 1)
    #expect(
      finding.witnesses.map(\.text) == [
        "message 0.0, confirmed at 0.009000 s, was first delivered at 3.010000 s"
      ])
  }

  @Test func nothingIsHeldOfNothing() throws {
    let idle = try finding(Story().history).judgement
    #expect(idle == .notExercised("nothing could have violated it: 0 confirmed messages"))
    var story = Story()
    story.publish()
    let open = try finding(story.history).judgement
    #expect(open == .unknown("the history ends while messages may still wait"))
  }

  // MARK: - Whole runs in virtual time

  private func run(_ scenario: String) throws -> History {
    var options = try PlanOptions(try #require(ScenarioLibrary.named(scenario)))
    options.use(BurstWorkload.self)
    let outcome = try VirtualRun(options.plan(), workload: BurstWorkload.self).run()
    #expect(outcome.failure == nil)
    return outcome.history
  }

  @Test func aQuietClusterKeepsUpWithBursts() throws {
    var history = try run("none")
    for queue in 0..<3 as Range<UInt32> {
      let finding = try finding(history, queue: queue)
      // Bursts of 30 from three nodes at 0, 3, 6 and 9 s.
      #expect(finding.judgement == .held && finding.exercises.first?.count == 360)
    }
    let lost = MessageID(client: ClientID(0), sequence: 0)
    history.events.removeAll { timed in
      guard case .delivered(let delivery) = timed.event else { return false }
      return delivery.receipt.message == lost
    }
    let finding = try finding(history)
    #expect(finding.violations == 1 && finding.witnesses.first?.message == lost)
  }

  /// The leader dies 0.9 s after a burst and is back 4 s later, with all that it had of it.
  @Test func whatADeadLeaderKeepsComesLate() throws {
    #expect(try finding(run("kill-leader")).judgement == .violated)
  }
}
