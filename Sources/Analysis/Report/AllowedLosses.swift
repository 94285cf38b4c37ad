import Harness
import Judging

/// Confirmed messages that are gone for an allowed reason, and so are not counted as lost.
enum AllowedLosses {
  static let fates: [Fate] = [.droppedByPolicy, .lostByClientChoice]

  static func count(_ fate: Fate, in queues: [QueueResult]) -> Int {
    queues.reduce(0) { $0 + $1.allowed(as: fate) }
  }

  /// What must follow a loss count in a sentence: `, not counting 120 dropped by policy`. Empty if
  /// the queues have no such message.
  static func qualifier(of queues: [QueueResult]) -> String {
    let parts = fates.compactMap { fate -> String? in
      let count = count(fate, in: queues)
      if count == 0 { return nil }
      return "\(Readable.count(count)) \(MeasureCatalogue.measure(fate.measure).label)"
    }
    return parts.isEmpty ? "" : ", not counting \(Readable.list(parts))"
  }
}
