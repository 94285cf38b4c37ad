import Environment
import Foundation
import Harness
import Operations
import TestNeeds
import Testing

@testable import Judging

/// A valid run without its traffic, its faults, their evidence, its end or its proofs of emptiness
/// is never valid any more, and nothing is as expected of it.
@Suite struct VacuityTests {
  /// What is taken out of a history.
  enum Removal: String, CaseIterable, Sendable {
    case traffic, faults, evidence, end, proofs, publishesInLoad

    func removes(_ event: Event) -> Bool {
      switch (self, event) {
      case (.traffic, .invoked), (.traffic, .written), (.traffic, .completed),
        (.traffic, .delivered), (.traffic, .settled), (.traffic, .answered):
        true
      case (.faults, .fault): true
      case (.evidence, .fault(let fault)): fault.stage != .began
      case (.end, .phase(.done)): true
      case (.proofs, .broker(let broker)): broker.kind == .drained
      default: false
      }
    }
  }

  private static let count =
    ProcessInfo.processInfo.environment["STOAT_RANDOM_RUNS"].flatMap(UInt64.init) ?? 400

  private func verdict(_ run: RandomRun) throws -> Verdict {
    try HistoryJudge.judge(run.history, plan: run.plan).verdict
  }

  @Test(.needs(.time)) func whatIsTakenOutIsMissed() throws {
    var tried: [Removal: Int] = [:]
    for seed in 0..<Self.count {
      var run = RandomRun(seed: seed)
      let usual: [Guarantee] = [.atLeastOnce, .integrity, .eventualDrain]
      for place in run.plan.queues.indices { run.plan.queues[place].required = usual }
      guard try verdict(run) == .valid else { continue }
      for removal in Removal.allCases {
        var poorer = run
        if removal == .publishesInLoad {
          poorer.moveFaultsBehindTraffic()
        } else {
          poorer.history.events.removeAll { removal.removes($0.event) }
        }
        if poorer.history == run.history { continue }
        tried[removal, default: 0] += 1
        #expect(try verdict(poorer) != .valid, "seed \(seed) without \(removal.rawValue)")
      }
    }
    for removal in Removal.allCases { #expect(tried[removal] ?? 0 > 0, "\(removal.rawValue)") }
  }
}

extension RandomRun {
  /// Lets all faults that are there to do harm happen after all traffic, before the drain.
  fileprivate mutating func moveFaultsBehindTraffic() {
    let faults = history.events.filter { timed in
      guard case .fault(let fault) = timed.event else { return false }
      return FaultKind(rawValue: fault.name)?.isRestoring == false
    }
    guard !faults.isEmpty,
      let drain = history.events.firstIndex(where: { $0.event == .phase(.drain) })
    else { return }
    let at = history.events[drain].at
    history.events.insert(contentsOf: faults.map { TimedEvent(at: at, $0.event) }, at: drain)
    for fault in faults { history.events.remove(at: history.events.firstIndex(of: fault) ?? 0) }
  }
}
