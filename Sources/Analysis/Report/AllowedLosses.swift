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

  /// Ends a sentence with a loss count, for a reader who does not know the term "dropped by
  /// policy".
  static func ending(for queues: [QueueResult]) -> String {
    let dropped = count(.droppedByPolicy, in: queues)
    guard dropped > 0, count(.lostByClientChoice, in: queues) == 0 else {
      return qualifier(of: queues) + "."
    }
    return ". The queues' own settings, such as TTLs and length limits, dropped "
      + "\(Readable.counted(dropped, "message")) on purpose."
  }
}
