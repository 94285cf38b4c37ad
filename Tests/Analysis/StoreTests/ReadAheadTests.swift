import HistoryFormats
import Operations
import TestNeeds
import Testing

@testable import Store

@Suite struct ReadAheadTests {
  private struct Enough: Error {}
  private struct Broken: Error {}

  /// Reads numbered events and ends in order.
  private static func reading(_ count: Int, brokenAfter: Int = .max) -> ReadAhead.Reading {
    { take in
      var batch = EventBatch()
      for (place, event) in Numbered.events(count).enumerated() {
        if place == brokenAfter {
          try batch.hand(to: take)
          throw Broken()
        }
        batch.append(event)
        if batch.isFull { try batch.hand(to: take) }
      }
      try batch.hand(to: take)
      return HistoryEnding(isComplete: true, lastWholeBlock: 0, events: count)
    }
  }

  /// What comes through, in the order in which it came.
  private func received(_ reading: @escaping ReadAhead.Reading) -> (
    events: [TimedEvent], ending: Result<HistoryEnding, any Error>
  ) {
    var events: [TimedEvent] = []
    let ending = Result {
      try ReadAhead.forEachBatch(reading) { batch in
        let count = batch.count
        #expect(count > 0)
        for place in batch.indices { events.append(batch[place]) }
      }
    }
    return (events, ending)
  }

  @Test(arguments: [0, 1, EventBatch.size, EventBatch.size + 1, 20 * EventBatch.size + 7])
  func everythingComesInOrder(count: Int) throws {
    let (events, ending) = received(Self.reading(count))
    #expect(events == Numbered.events(count))
    #expect(try ending.get().events == count)
  }

  @Test(arguments: [0, 1, 12 * EventBatch.size + 3])
  func damageComesAfterAllBeforeIt(place: Int) {
    let (events, ending) = received(Self.reading(30 * EventBatch.size, brokenAfter: place))
    #expect(events == Numbered.events(place))
    #expect(throws: Broken.self) { try ending.get() }
  }

  @Test(arguments: [0, 1, 20 * EventBatch.size + 7])
  func aSecondObserverSeesTheSameEvents(count: Int) throws {
    var first: [TimedEvent] = []
    var second: [TimedEvent] = []
    let ending = try ReadAhead.forEachBatch(
      Self.reading(count), updating: &second,
      by: { seen, batch in
        for place in batch.indices { seen.append(batch[place]) }
      },
      { batch in
        for place in batch.indices { first.append(batch[place]) }
      })
    #expect(first == Numbered.events(count))
    #expect(second == first)
    #expect(ending.events == count)
  }

  @Test func errorsPassTheSecondObserver() {
    let count = 40 * EventBatch.size
    #expect(throws: Broken.self) {
      try Self.countBatches(of: Self.reading(count, brokenAfter: count / 2), failing: false)
    }
    #expect(throws: Enough.self) { try Self.countBatches(of: Self.reading(count), failing: true) }
  }

  private static func countBatches(
    of reading: @escaping ReadAhead.Reading, failing: Bool
  ) throws -> Int {
    var batches = 0
    _ = try ReadAhead.forEachBatch(
      reading, updating: &batches, by: { count, _ in count += 1 },
      { _ in if failing { throw Enough() } })
    return batches
  }

  /// The reading thread is let go, whether it waits for room, is about to or has ended.
  @Test(.needs(.time), arguments: [1, 2, 9, 10, 40]) func whoHasEnoughStopsTheReading(batches: Int)
  {
    for _ in 0..<20 {
      var seen = 0
      #expect(throws: Enough.self) {
        try ReadAhead.forEachBatch(Self.reading(batches * EventBatch.size)) { _ in
          seen += 1
          if seen == (batches + 1) / 2 { throw Enough() }
        }
      }
      #expect(seen == (batches + 1) / 2)
    }
  }
}
