import Environment
import Harness
import Record

/// A delivery of a message that another session had not settled.
///
/// The two holds definitely overlap if both sessions were open after the later one began.
struct HoldOverlap {
  enum Outcome {
    case none, possible, definite
    /// A consumer timeout had ended the earlier hold.
    case timedOut
  }

  /// A delivery is compared with at most so many sessions. Further ones are possible overlaps.
  private static let maxHolders = 64

  let later: Int32
  let holder: Int32
  /// The holder's unsettled deliveries of the message.
  private let holds: [Int32]

  /// `open` are the unsettled deliveries of the same message.
  static func all(of later: Int32, among open: [Int32], in record: HistoryRecord) -> (
    overlaps: [HoldOverlap], uncompared: Int
  ) {
    if open.isEmpty { return ([], 0) }
    let session = record.holds[Int(later)].session
    let others = open.filter { record.holds[Int($0)].session != session }
      .grouped { record.holds[Int($0)].session }
      .map { HoldOverlap(later: later, holder: record.holds[Int($0[0])].session, holds: $0) }
    let compared = others.sorted { $0.holder < $1.holder }.prefix(maxHolders)
    return (Array(compared), others.count - compared.count)
  }

  func decide(in record: HistoryRecord, life: SignsOfLife, timeouts: ConsumerTimeouts) -> (
    outcome: Outcome, certainty: SignsOfLife.Certainty
  ) {
    let (session, at) = (record.holds[Int(later)].session, record.holds[Int(later)].receivedAt)
    let sides = [holder, session].map { life.evidence(that: $0, outlived: at) }
    let certainty = sides[0].1 < sides[1].1 ? sides[1].1 : sides[0].1
    let earlier = holds.map { record.holds[Int($0)] }
    // Events of one instant may have happened in any order.
    if earlier.contains(where: { $0.endedAt == at }) { return (.none, certainty) }
    if earlier.contains(where: { timeouts.expiry(of: $0) <= at }) {
      return (.timedOut, certainty)
    }
    let needed: SignsOfLife.Evidence = record.disturbance.isAfter(at) ? .ifUndisturbed : .definite
    return (sides.allSatisfy { $0.0 >= needed } ? .definite : .possible, certainty)
  }
}
