import Harness
import SystemControl

/// The faults in force on a simulated disk, and counts of the operations that they affected.
struct DiskHealth {
  /// What the faults do to one operation.
  enum Outcome: Equatable {
    case done(delay: Duration)
    case noSpace
    case ioError
  }

  private(set) var probe = DiskProbe()

  var isHealthy: Bool { probe.conditions == .healthy }

  /// Replaces the conditions. Like a real host, it then tries each operation on a scratch file, so
  /// that the disk of an idle node shows the fault too.
  mutating func set(_ conditions: DiskConditions) {
    probe.conditions = conditions
    for operation in [DiskOperation.write, .sync, .read] {
      _ = attempt(operation, needsSpace: operation == .write)
    }
  }

  mutating func attempt(_ operation: DiskOperation, needsSpace: Bool = false) -> Outcome {
    let conditions = probe.conditions
    if conditions.failing.contains(operation) {
      probe.failedOperations += 1
      return .ioError
    }
    if conditions.isFull, needsSpace {
      probe.rejectedOperations += 1
      return .noSpace
    }
    let delay: Duration =
      switch operation {
      case .read: .zero
      case .write: conditions.writeDelay
      case .sync: conditions.syncDelay
      }
    if delay > .zero { probe.delayedOperations += 1 }
    return .done(delay: delay)
  }

  mutating func notePowerLoss(droppedBytes: Int) {
    probe.powerLosses += 1
    probe.droppedBytes = droppedBytes
  }
}
