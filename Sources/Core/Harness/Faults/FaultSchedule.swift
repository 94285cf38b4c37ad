public import Operations

/// When a step of a schedule begins.
public enum TriggerOf<QueueKind: QueueKindProtocol>: Hashable, Sendable {
  /// At this time, from the beginning of the load phase.
  case at(Duration)
  /// When this happens for the first time in the load phase, and then so much later. If it has not
  /// happened by the bound, the step is not carried out, and reported as not exercised.
  case on(OccasionOf<QueueKind>, delay: Duration, bound: Duration)

  /// The milestone that it waits for, if any.
  package var milestone: Milestone? {
    guard case .on(.milestone(let milestone), _, _) = self else { return nil }
    return milestone
  }

  /// The latest time at which the step begins.
  public var latest: Duration {
    switch self {
    case .at(let time): time
    case .on(_, let delay, let bound): bound + delay
    }
  }
}

/// Something in a run that a step can wait for.
public enum OccasionOf<QueueKind: QueueKindProtocol>: Hashable, Sendable {
  /// The first queue of this kind has another leader than before.
  case leaderChange(QueueKind)
  /// A replica of the first queue of this kind does not have everything that the leader has.
  case unsynchronised(QueueKind)
  /// So many publishes to the queues of this kind are unanswered.
  /// A negative count stands for a trigger on a broker operation, such as `dead letter sent`.
  case unconfirmed(QueueKind, count: Int)
  /// An earlier step has been proved.
  case proved(FaultID)
  /// Any node reaches this milestone, for any quorum queue of the plan.
  case milestone(Milestone)
}

/// From when on a step waits for its trigger; earlier occurrences do not count.
public enum TriggerStart: Hashable, Sendable {
  /// From this time, measured from the start of the load.
  case time(Duration)
  /// Once this earlier step has begun.
  case step(FaultID)
}

/// A fault and its time.
public struct FaultStep: Hashable, Sendable {
  /// Its number in the schedule.
  public var id: FaultID
  /// When it begins.
  package var trigger: Trigger
  /// What it does.
  package var fault: Fault
  /// Whether it is skipped if its trigger never fires or it does not apply when it is due.
  public var isOptional = false
  /// From when on its trigger counts; nil for the start of the load, and for a fixed time.
  public var armedFrom: TriggerStart?

  /// A step of a schedule.
  package init(
    id: FaultID, trigger: Trigger, fault: Fault, isOptional: Bool = false,
    armedFrom: TriggerStart? = nil
  ) {
    self.isOptional = isOptional
    self.armedFrom = armedFrom
    self.id = id
    self.trigger = trigger
    self.fault = fault
  }

  /// A step at a time from the beginning of the load phase.
  package init(id: FaultID, at: Duration, fault: Fault) {
    self.init(id: id, trigger: .at(at), fault: fault)
  }

  /// For StoatKit, whose own `fault` hides that name.
  package var plannedFault: Fault {
    get { fault }
    set { fault = newValue }
  }

  /// For StoatKit, whose own `trigger` hides that name.
  package var plannedTrigger: Trigger {
    get { trigger }
    set { trigger = newValue }
  }

  /// The earlier steps that it refers to. If one of them is skipped, so is this step.
  package var prerequisites: [FaultID] {
    var steps: [FaultID] = []
    if case .step(let earlier)? = armedFrom { steps.append(earlier) }
    if case .on(.proved(let earlier), _, _) = trigger { steps.append(earlier) }
    if case .heal(let earlier?) = fault { steps.append(earlier) }
    for case .sameAs(let earlier) in fault.target?.members ?? [] { steps.append(earlier) }
    return steps
  }
}

/// The faults of a run.
public struct FaultSchedule: Hashable, Sendable {
  /// The name on the command line: `none`, `losing`.
  public var name: String
  /// The steps; a step refers to earlier ones only.
  public var steps: [FaultStep]

  /// A schedule.
  public init(name: String, steps: [FaultStep]) {
    self.name = name
    self.steps = steps
  }
}

extension FaultSchedule {
  /// Whether a step is optional. The run then repairs whatever the steps leave broken.
  package var hasOptionalSteps: Bool { steps.contains { $0.isOptional } }

  package var hasTriggers: Bool { steps.contains { $0.trigger.occasion != nil } }

  package var hasFailpoints: Bool { steps.contains { $0.fault.kind.has(.waitsForCall) } }

  /// Whether the data directories must be on the fault-injecting file system.
  package var needsFaultFileSystem: Bool { steps.contains { $0.fault.kind.needsFaultFileSystem } }

  /// Whether a step does something to single packets, which needs kernels that can.
  package var disordersPackets: Bool {
    steps.contains { step in
      guard case .slowLinks(_, let conditions) = step.fault else { return false }
      return conditions.packets.isHarmful
    }
  }
}

extension FaultSchedule {
  /// Whether a node never returns.
  var losesNode: Bool { steps.contains { $0.fault.kind.isPermanent } }
}
