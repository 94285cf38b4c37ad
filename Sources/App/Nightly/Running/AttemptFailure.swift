import Capabilities
import Execution
import Planning
import Program
import Glibc

/// The error that ended an attempt at a run, and what follows from it.
struct AttemptFailure: Sendable {
  let message: String
  /// Whether another attempt may succeed.
  let isTransient: Bool
  /// Whether other seeds of the cell would fail too, once retries have not helped.
  let isFatal: Bool
  /// Whether the run's files are incomplete.
  let isDamage: Bool
  /// Nil unless a remote host is the cause.
  let hostFailure: HostFailure.Moment?

  /// `system` is nil if the job could not be made.
  init(_ error: any Error, on system: SystemSpec?) {
    // The record names the directory, which may be moved or removed.
    let cause = (error as? ClusterRunFailure)?.cause ?? error
    let failure = CommandFailure(cause)
    hostFailure = (cause as? HostFailure)?.moment
    let isRemote = system?.hosts != nil || system?.traits.startsNodes == false
    let isUnreachable = failure.status == ExitStatus.unavailable && isRemote
    message = failure.message
    isTransient = failure.status == ExitStatus.failure || isUnreachable
    isFatal = failure.status != ExitStatus.failure
    isDamage = error is DamagedRun
  }

  /// Errors of brokers and helper programs reach the runner only as text.
  var namesFullDisk: Bool {
    if hostFailure != nil { return false }
    let texts = [String(cString: strerror(ENOSPC)), String(cString: strerror(EDQUOT))]
    return (texts + ["enospc", "edquot"]).contains { message.contains($0) }
  }
}
