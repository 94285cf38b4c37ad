import Environment
import Harness
import Testing

@testable import Rehearsal

/// The account of a rehearsal of format 1, from histories whose truth is known.
@Suite struct FirstFormatTests {
  /// Route 0 leads to `a` and `b`, and route 1 to any queue.
  private struct History {
    var events = [
      RehearsalEvent(kind: .route, text: "x", queues: ["a", "b"]),
      RehearsalEvent(kind: .routeByName, text: "by name to c"),
    ]
    var time = 0
    private var messages = 0

    mutating func add(_ kind: RehearsalEvent.Kind, _ text: String = "", message: Int = 0) {
      events.append(RehearsalEvent(time: time, kind: kind, message: message, text: text))
    }

    @discardableResult
    mutating func publish(on route: Int, confirmed: Bool = true, handledIn queues: [String]) -> Int
    {
      events.append(RehearsalEvent(time: time, kind: .sent, message: messages, route: route))
      if confirmed { add(.confirmed, message: messages) }
      for queue in queues { add(.handled, queue, message: messages) }
      messages += 1
      return messages - 1
    }

    func account(held: Int? = 0) -> RunAccount {
      var ended = self
      ended.add(.drain)
      if let held { ended.add(.end, message: held) }
      return RunAccount(ended.events)
    }

    /// One message on each route, inside a step.
    static var clean: History {
      var history = History(time: 10)
      history.add(.step, "move")
      history.publish(on: 0, handledIn: ["a", "b"])
      history.publish(on: 1, handledIn: ["d"])
      return history
    }

    init(time: Int) { self.time = time }
  }

  @Test(arguments: 1...40 as ClosedRange<UInt64>)
  func itCountsWhatWasPlanted(seed: UInt64) {
    var random = SeededGenerator(seed: seed)
    var history = History.clean
    var (lost, duplicates, confirmed) = (0, 0, 2)
    for _ in 0..<200 {
      let isConfirmed = random.draw(below: 10) > 0
      // Even seeds lose nothing.
      let copies = ["a", "b"].map { ($0, Int(random.draw(below: 3)) + (seed % 2 == 0 ? 1 : 0)) }
      history.publish(
        on: 0, confirmed: isConfirmed, handledIn: copies.flatMap { Array(repeating: $0, count: $1) }
      )
      confirmed += isConfirmed ? 1 : 0
      lost += isConfirmed ? copies.count { $0.1 == 0 } : 0
      duplicates += copies.reduce(0) { $0 + max(0, $1.1 - 1) }
    }
    let account = history.account()
    #expect(
      [account.total.confirmed, account.total.lost, account.total.duplicates] == [
        confirmed, lost, duplicates,
      ])
    #expect(account.losses.map(\.count).reduce(0, +) == lost)
    #expect(account.verdict == (seed % 2 == 0 ? .valid : .invalid))
  }

  @Test func aConfirmAfterItsDeliveryIsNoLoss() {
    var history = History.clean
    let message = history.publish(on: 0, confirmed: false, handledIn: ["a"])
    history.add(.confirmed, message: message)
    #expect(history.account().losses.map(\.queue) == ["b"])
  }

  @Test func eachBranchOfADeadLetterOwesItsCopy() {
    var history = History.clean
    let message = history.publish(on: 1, handledIn: [])
    history.events.append(RehearsalEvent(kind: .forked, message: message, queues: ["e", "f"]))
    for queue in ["e", "d", "d"] { history.add(.handled, queue, message: message) }
    let account = history.account()
    #expect(account.losses.map(\.queue) == ["f"] && account.total.duplicates == 1)
  }

  @Test func aDuplicateDoesNotStandInForAnotherBranch() {
    var history = History.clean
    let message = history.publish(on: 1, handledIn: ["d"])
    history.events.append(RehearsalEvent(kind: .forked, message: message, queues: [""]))
    history.add(.handled, "d", message: message)
    #expect(history.account().total.lost == 1)
  }

  @Test func orderIsPerRouteAndQueue() {
    var history = History.clean
    let first = history.publish(on: 0, handledIn: ["a"])
    history.publish(on: 0, handledIn: ["a", "b"])
    history.add(.handled, "b", message: first)
    history.add(.handled, "a", message: first)
    let account = history.account()
    #expect([account.total.reordered, account.total.duplicates] == [1, 1])
    #expect(account.verdict == .valid)
  }

  @Test func aPauseCountsInEachStepThatItSpans() {
    var history = History.clean
    history.time = 1_010
    history.add(.step, "next")
    history.time = 3_010
    history.publish(on: 0, handledIn: ["a", "b"])
    let account = history.account()
    #expect(account.total.publisherPause == .seconds(3))
    #expect(account.steps.map(\.consumerPause) == [.zero, .seconds(1), .seconds(2)])
    #expect(account.steps.map(\.confirmed) == [0, 2, 1])
  }

  @Test func nothingPassesWithoutEvidence() {
    var stranded = History.clean
    stranded.publish(on: 0, handledIn: [])
    #expect(
      stranded.account(held: 2).verdict == .invalid && stranded.account(held: 2).total.lost == 0)
    #expect(History.clean.account(held: nil).verdict == .unknown)
    var idleRoute = History(time: 10)
    idleRoute.add(.step, "move")
    idleRoute.publish(on: 0, handledIn: ["a", "b"])
    #expect(idleRoute.account().verdict == .unknown)
    var noStep = History(time: 10)
    noStep.publish(on: 0, handledIn: ["a", "b"])
    noStep.publish(on: 1, handledIn: ["c"])
    #expect(noStep.account().verdict == .unknown)
  }

  @Test func aMessageInTheWrongQueueFails() {
    var history = History.clean
    history.publish(on: 0, handledIn: ["a", "b", "z"])
    #expect(history.account().verdict == .invalid)
  }
}
