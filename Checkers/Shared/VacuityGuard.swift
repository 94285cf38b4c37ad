public import Harness
public import Operations

/// Prevents vacuous passes: it decides whether a guarantee without violations counts as held.
///
/// A violation always counts. `held` needs verified faults, a history that reaches the end of the
/// run, enough confirmed messages, and at least one event that could have violated the guarantee.
public struct VacuityGuard: Sendable {
  private let minimumConfirmed: Int
  private var faults: [FaultEvent] = []
  /// By fault: its place in `faults`.
  private var places: [FaultID: Int] = [:]
  /// Whether the history reaches the end of the run.
  private(set) var isOver = false

  /// A guard with the plan's criteria.
  public init(criteria: Criteria) {
    minimumConfirmed = criteria.minimumConfirmed
  }

  /// Takes the next event; call it for every event of the history.
  @inlinable @inline(__always)
  public mutating func observe(_ event: Event) {
    switch event {
    case .fault(let fault): note(fault)
    case .phase(.done): noteEnd()
    default: break
    }
  }

  @usableFromInline mutating func noteEnd() {
    isOver = true
  }

  @usableFromInline mutating func note(_ fault: FaultEvent) {
    if let place = places[fault.fault] {
      faults[place] = fault
    } else {
      places[fault.fault] = faults.count
      faults.append(fault)
    }
  }

  /// What to say of a guarantee for a queue with so many confirmed messages.
  ///
  /// Nothing is held of which the first of `exercises` never happened. `untested` is another reason
  /// why nothing could have broken the guarantee, if nothing could, and `doubt` the reason why the
  /// checker itself cannot tell, if it cannot.
  package func judge(
    violations: Int, confirmed: Int, exercises: [Exercise] = [], untested: String? = nil,
    doubt: String? = nil
  ) -> Judgement {
    if violations > 0 { return .violated }
    if let reason = unexercisedFault { return .notExercised(reason) }
    if !isOver { return .unknown("the history ends before the run finished") }
    if confirmed < minimumConfirmed {
      return .notExercised(
        "\(confirmed, "message was", "messages were") confirmed and at least \(minimumConfirmed) "
          + "are required")
    }
    if let untested { return .notExercised(untested) }
    if let first = exercises.first, first.count == 0 {
      return .notExercised("nothing could have violated it: \(first)")
    }
    if let doubt { return .unknown(doubt) }
    return .held
  }

  /// The finding for one guarantee and queue.
  ///
  /// - Parameters:
  ///   - guarantee: The guarantee that was checked.
  ///   - queue: The queue that it was checked for.
  ///   - log: The violations in that queue.
  ///   - confirmed: The number of its confirmed messages.
  ///   - exercises: Counts of what could have violated the guarantee. It is not exercised if the
  ///     first count is zero.
  ///   - untested: Another reason why the run did not exercise the guarantee, if there is one.
  ///   - doubt: Why the checker cannot decide, if it cannot; the result is then unknown.
  /// - Returns: A finding that is violated, not exercised, unknown or held.
  public func finding(
    _ guarantee: Guarantee, of queue: QueueID, _ log: ViolationLog, confirmed: Int,
    exercises: [Exercise], untested: String? = nil, doubt: String? = nil
  ) -> Finding {
    Finding(
      guarantee: guarantee, queue: queue,
      judgement: judge(
        violations: log.count, confirmed: confirmed, exercises: exercises, untested: untested,
        doubt: doubt),
      violations: log.count, witnesses: log.witnesses, exercises: exercises)
  }

  private var unexercisedFault: String? {
    for fault in faults where fault.stage != .proved {
      let what = "fault \(fault.fault) (\(fault.name))"
      let detail = fault.detail.isEmpty ? "" : ": \(fault.displayDetail)"
      switch fault.stage {
      case .began: return "\(what) began but was never verified"
      case .unproved: return "\(what) was injected but could not be verified\(detail)"
      case .failed: return "\(what) could not be injected\(detail)"
      case .proved, .skipped, .superseded: break
      }
    }
    return nil
  }
}

extension Criteria {
  /// The reason to call a guarantee not tested if most of its cases were beyond judgement.
  func untestedReason(unjudged: Int, of total: Int, _ cases: String) -> String? {
    rules.needsMostCasesJudged && unjudged * 2 > total ? "\(unjudged) of \(total) \(cases)" : nil
  }
}
