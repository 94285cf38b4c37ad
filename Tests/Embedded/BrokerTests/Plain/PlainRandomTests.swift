import Broker
import Environment
import Foundation
import TestNeeds
import Testing

@Suite("Plain queue: random commands")
struct PlainRandomTests {
  /// More of them in a soak, best in a release build.
  private static let steps =
    ProcessInfo.processInfo.environment["STOAT_PLAIN_STEPS"].flatMap(UInt64.init) ?? 20_000

  @Test(
    "Every message is in one place, in its order, and the journal has what is persistent",
    .needs(.time, gate: .extended))
  func agreement() throws {
    let length: UInt64 = 500
    for seed in 0..<Self.steps / length {
      var world = PlainWorld(seed: seed)
      for step in 0..<length {
        guard try world.step() else {
          Issue.record("seed \(seed), step \(step)")
          return
        }
      }
      #expect(world.deliveries > length / 10, "seed \(seed)")
    }
  }
}

/// A queue, and what its effects say about where each message is.
private struct PlainWorld {
  private struct Holder {
    var id: ConsumerID
    var prefetch: Int
    var held: [UInt64: UInt64] = [:]
    var delivered: UInt64 = 0
  }

  private var bench: PlainBench
  private var generator: SeededGenerator
  private var ready: [UInt64] = []
  private var holders: [Holder] = []
  private var persistent: Set<UInt64> = []
  private var accepted: UInt64 = 0
  private var ids: UInt64 = 0
  private(set) var deliveries: UInt64 = 0

  init(seed: UInt64) {
    generator = SeededGenerator(seed: seed)
    var limits = QueueLimits()
    if seed % 3 == 1 { limits.maxLength = 10 }
    if seed % 6 == 1 { limits.overflow = .rejectPublish }
    if seed % 4 == 1 { limits.timeToLive = .nanoseconds(30) }
    bench = PlainBench(limits)
  }

  /// Whether all is as it should be after one more command.
  mutating func step() throws -> Bool {
    bench.now = bench.now + .nanoseconds(1)
    let holder = holders.isEmpty ? nil : generator.index(of: holders.count)
    switch (generator.index(of: 100), holder) {
    case (0..<50, _),
      (_, nil) where holders.count > 3 || generator.index(of: 3) > 0:
      let isPersistent = generator.index(of: 2) == 0
      let output = bench.publish(0, isPersistent: isPersistent)
      let isRefused = output.effects.contains { if case .refused = $0 { true } else { false } }
      if isRefused { return follow(output.effects) }
      accepted += 1
      ready.append(accepted)
      if isPersistent { persistent.insert(accepted) }
      return follow(output.effects)
    case (50..<55, _), (_, nil):
      ids += 1
      let id = SessionID(node: 1, number: ids).consumer(1)
      let prefetch = 1 + generator.index(of: 4)
      holders.append(Holder(id: id, prefetch: prefetch))
      return follow(bench.perform(.consume(id, prefetch: UInt32(prefetch), priority: 0)).effects)
    case (55..<85, let place?):
      let numbers = numbers()
      for number in release(numbers, from: place) { persistent.remove(number) }
      return follow(bench.perform(.settle(holders[place].id, numbers)).effects)
    case (85..<94, let place?):
      let numbers = numbers()
      ready = (ready + release(numbers, from: place)).sorted()
      return follow(bench.perform(.giveBack(holders[place].id, numbers)).effects)
    case (94..<97, let place?):
      ready = (ready + release(0...UInt64.max, from: place)).sorted()
      return follow(bench.perform(.close(holders.remove(at: place).id.session)).effects)
    default:
      try bench.restart()
      holders = []
      ready = persistent.sorted()
      accepted = ready.last ?? 0
      return isConsistent()
    }
  }

  private mutating func numbers() -> ClosedRange<UInt64> {
    let first = generator.draw(below: 40)
    return first...first + generator.draw(below: 40)
  }

  private mutating func release(_ numbers: ClosedRange<UInt64>, from place: Int) -> [UInt64] {
    let released = holders[place].held.filter { numbers.contains($0.key) }
    for number in released.keys { holders[place].held[number] = nil }
    return released.values.sorted()
  }

  private mutating func follow(_ effects: [QueueEffect]) -> Bool {
    for effect in effects {
      switch effect {
      case .deliver(let id, let delivery):
        guard let place = holders.firstIndex(where: { $0.id == id }), !ready.isEmpty,
          ready.removeFirst() == delivery.message.number,
          delivery.number == holders[place].delivered + 1
        else { return false }
        holders[place].delivered += 1
        holders[place].held[delivery.number] = delivery.message.number
        deliveries += 1
      case .dropped(let number, _):
        guard !ready.isEmpty, ready.removeFirst() == number else { return false }
        persistent.remove(number)
      default: break
      }
    }
    return isConsistent()
  }

  private func isConsistent() -> Bool {
    let canTake = holders.contains { $0.held.count < $0.prefetch }
    return bench.queue.readyCount == ready.count && (ready.isEmpty || !canTake)
      && bench.queue.heldCount == holders.reduce(0) { $0 + $1.held.count }
  }
}
