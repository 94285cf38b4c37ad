extension Lock {
  func causes(of evidence: CauseEvidence<Lock>) -> [String] {
    let causes = LockCauses(evidence: evidence) { $0 == .acquire }
    guard evidence.unplaced.operation == .release else {
      let holder = causes.holder
      return holder.isEmpty && initial ? ["The lock was held initially."] : holder
    }
    let release = evidence.earlier.last { $0.operation == .release }
    let state =
      release.map { "The lock was free; the last release is \(evidence.name(of: $0))." }
      ?? "The lock was free: no process had acquired it."
    return [state] + causes.failedAcquire
  }
}

extension OwnerLock {
  func causes(of evidence: CauseEvidence<OwnerLock>) -> [String] {
    let causes = LockCauses(evidence: evidence) { operation in
      guard case .acquire = operation else { return false }
      return true
    }
    guard case .release(let process) = evidence.unplaced.operation else { return causes.holder }
    let release = evidence.earlier.last { $0.operation == .release(process: process) }
    let reason =
      release.map { "it had released it on \(evidence.lines(of: $0))" } ?? "it had not acquired it"
    return ["Process \(process) did not hold the lock: \(reason)."] + causes.failedAcquire
      + causes.holder
  }
}

/// Explains a lock's counterexample by who held the lock.
private struct LockCauses<M: RecordedModel> {
  typealias Call = ConcurrentOperation<M.Operation>

  let evidence: CauseEvidence<M>
  let isAcquire: (M.Operation) -> Bool

  /// The latest process that had acquired the lock and not released it, and its next release.
  var holder: [String] {
    guard let acquire = unreleasedAcquire else { return [] }
    let process = evidence.process(of: acquire)
    let isRelease = { (call: Call) -> Bool in
      !isAcquire(call.operation) && call.from > acquire.from
        && evidence.process(of: call) == process
    }
    let lines = evidence.lines(of: acquire)
    let release = evidence.later.first(where: isRelease)
    let rest =
      release.map { "released it only on \(evidence.lines(of: $0))" } ?? "had not released it"
    var causes = ["Process \(process) held the lock: it acquired it on \(lines) and \(rest)."]
    if let failed = evidence.failed.last(where: isRelease) {
      causes.append(evidence.failure("Its attempt to release the lock", failed))
    }
    if process == evidence.process(of: evidence.unplaced) {
      causes.append("The lock is not reentrant: its holder cannot acquire it again.")
    }
    return causes
  }

  /// The acquire that the releasing process attempted since its last successful call, if any.
  var failedAcquire: [String] {
    let process = evidence.process(of: evidence.unplaced)
    let since = evidence.earlier.last { evidence.process(of: $0) == process }?.from ?? Int64.min
    let failed = evidence.failed.last {
      isAcquire($0.operation) && $0.from > since && evidence.process(of: $0) == process
    }
    return failed.map { [evidence.failure("Its attempt to acquire the lock", $0)] } ?? []
  }

  private var unreleasedAcquire: Call? {
    var releasers: Set<Int64> = []
    for call in evidence.earlier.reversed() {
      let process = evidence.process(of: call)
      if !isAcquire(call.operation) {
        releasers.insert(process)
      } else if evidence.isCompleted(call), !releasers.contains(process) {
        return call
      }
    }
    return nil
  }
}
