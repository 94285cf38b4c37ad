import Harness
import Judging

/// Confirmed messages that are gone for an allowed reason, and so are not counted as lost.
enum AllowedLosses {
  /// What must follow a loss count in a sentence: `, not counting 120 dropped by policy`. Empty if
  /// the queues have no such message.
  static func qualifier(of queues: [QueueResult]) -> String {
    let names: [MeasureName] = [.droppedByPolicy, .lostByClientChoice]
    let parts = names.compactMap { name -> String? in
      let count: Int = queues.reduce(0) { $0 + ($1.count(name) ?? 0) }
      if count == 0 { return nil }
      return "\(Readable.count(count)) \(MeasureCatalogue.measure(name).label)"
    }
    return parts.isEmpty ? "" : ", not counting \(Readable.list(parts))"
  }
}
