package import Harness
import Operations
import SystemControl

/// Which band of the sender's root qdisc holds the netem of each shaped way.
///
/// Since a fix of 2025 (Linux commit ec8e0e3d7ade), kernels refuse a netem that duplicates packets
/// beside any other netem on a device. So the ways of a sender that duplicate share one netem. All
/// other ways have one each, and with it their own counters and bandwidth.
struct NetemBands: Sendable {
  private struct Entry: Sendable {
    var way: LinkWay
    var band: Int
    var conditions: LinkConditions
  }

  private var entries: [Entry] = []

  /// Nil if the way is not shaped.
  func band(of way: LinkWay) -> Int? { entries.first { $0.way == way }?.band }

  /// The bands to which the shaped ways of a sender lead.
  func used(by sender: LinkEnd) -> [Int] {
    entries.filter { $0.way.from == sender }.map(\.band)
  }

  /// Gives a way the `shared` band if its conditions allow that, else its `own`.
  mutating func assign(_ way: LinkWay, _ conditions: LinkConditions, own: Int, shared: Int) {
    release([way])
    let isTaken = entries.contains {
      $0.way.from == way.from && $0.band == shared && $0.conditions != conditions
    }
    let band = conditions.sharesNetem && !isTaken ? shared : own
    entries.append(Entry(way: way, band: band, conditions: conditions))
  }

  mutating func release(_ ways: [LinkWay]) {
    entries.removeAll { ways.contains($0.way) }
  }
}

extension LinkConditions {
  /// A shared netem would divide one bandwidth among the ways.
  fileprivate var sharesNetem: Bool { packets.doubled > 0 && bandwidth == 0 }
}

extension FaultSchedule {
  /// Whether a host may need a duplicating netem beside another one: for duplication with a
  /// bandwidth, or while an earlier step with other packet conditions is not healed.
  package var mixesDuplicatingNetems: Bool {
    var active: [(id: FaultID, conditions: LinkConditions)] = []
    for step in steps {
      if case .heal(let healed) = step.fault {
        active.removeAll { healed == nil || $0.id == healed }
      }
      guard case .slowLinks(_, let conditions) = step.fault, conditions.packets.isHarmful else {
        continue
      }
      active.append((step.id, conditions))
      let duplicates = active.contains { $0.conditions.packets.doubled > 0 }
      let isShared = active.allSatisfy { $0.conditions == conditions && conditions.sharesNetem }
      if duplicates, !isShared { return true }
    }
    return false
  }
}
