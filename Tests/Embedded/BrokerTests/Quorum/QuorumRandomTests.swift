import Broker
import Environment
import Foundation
import TestNeeds
import Testing

@Suite("Quorum queue: random commands")
struct QuorumRandomTests {
  /// More of them in a soak, best in a release build.
  private static let steps =
    ProcessInfo.processInfo.environment["STOAT_QUORUM_STEPS"].flatMap(UInt64.init) ?? 9_000

  @Test(
    "The queue does what the plainest one does, on two replicas, with snapshots in between",
    .needs(.time, gate: .extended))
  func agreement() {
    let length: UInt64 = 600
    var seen = Set<String>()
    for seed in 0..<Self.steps / length {
      var source = CommandSource(seed: seed)
      let (settings, limits) = (source.settings(), source.limits())
      var reference = ReferenceQueue(settings: settings, limits: limits)
      var leader = QuorumQueue(settings: settings, limits: limits)
      var follower = leader
      var (effects, others) = ([QueueEffect](), [QueueEffect]())
      for step in 0..<length {
        let command = source.next()
        effects.removeAll(keepingCapacity: true)
        others.removeAll(keepingCapacity: true)
        leader.apply(command, at: source.now, into: &effects)
        follower.apply(command, at: source.now, into: &others)
        let expected = reference.apply(command, at: source.now)
        guard effects == expected, effects == others, leader.digest() == follower.digest(),
          isSame(leader, reference)
        else {
          Issue.record("seed \(seed), step \(step): \(command)\n\(effects)\n\(expected)")
          return
        }
        if source.chance(1, 50) { follower = leader.restored() }
        if seed < 15 { for effect in effects { seen.insert(name(effect)) } }
      }
    }
    // Nothing is left out by the draws.
    #expect(seen.count == 17, "\(seen.sorted())")
  }

  private func isSame(_ queue: QuorumQueue, _ reference: ReferenceQueue) -> Bool {
    queue.readyCount == reference.waiting.count
      && queue.heldCount == reference.consumers.reduce(0) { $0 + $1.held.count }
      && queue.deadLetterCount == reference.letters.count && queue.active == reference.active
  }

  private func name(_ effect: QueueEffect) -> String {
    String("\(effect)".prefix { $0 != "(" })
  }
}
