package import Operations

/// How one kind of fault is written, whom it may be aimed at, and what it means for a schedule; the
/// rows of the table `FaultKind.form`.
package struct FaultForm: Sendable {
  /// Whom it can be aimed at.
  package var aim: FaultAim
  /// What it takes besides a target.
  package var parameter: FaultParameter.Kind?
  /// Whether a step has to give that.
  package var requiresParameter = true
  /// The fewest nodes with which it can be carried out, whatever its target.
  package var fewestNodes = 1
  /// The kinds of queue that it needs, besides those that a step names.
  package var queues: [QueueKind] = []
  /// What ends it; nil for what is over at once.
  package var endedBy: FaultKind?
  /// Whether it is there to end another fault, rather than to do harm.
  package var isRestoring = false
  /// What a run with it has tried.
  package var tries: [Trouble]
  /// The options that a step may set.
  package var options: [FaultOption] = []
  /// What checkers and systems need to know about it.
  package var traits: Set<FaultTrait> = []
  private var make: @Sendable (FaultTarget?, FaultParameter?, FaultOptions) -> Fault?

  /// The fault with this target and parameter; nil if one is missing or of the wrong kind.
  package func fault(
    _ target: FaultTarget?, _ parameter: FaultParameter?, options: FaultOptions = FaultOptions()
  ) -> Fault? {
    make(target, parameter, options)
  }
}

/// Whom a kind of fault can be aimed at.
package enum FaultAim: Hashable, Sendable {
  /// It concerns the whole cluster and takes no target.
  case nobody
  /// Any set of nodes.
  case anyone
  /// Not all nodes: it happens between the target and the others.
  case part
  /// Exactly one node.
  case one
  /// Exactly two nodes.
  case pair
}

/// What users fear; a report says what of it a run has not tried.
package enum Trouble: String, Hashable, Sendable, CaseIterable {
  /// Nodes do not see each other.
  case partitions
  /// A process dies.
  case kills = "node kills"
  /// A node comes back.
  case restarts
  /// A link passes in one direction only.
  case oneWayCuts = "one-way partitions"
  /// Links are bad.
  case slowLinks = "slow links"
  /// A process is paused.
  case pauses = "paused processes"
  /// Clients lose their connection.
  case lostClients = "lost client connections"
  /// Somebody administers the queues.
  case changes = "policy or leader changes"
  /// A node comes back as another version.
  case upgrades
  /// Unsynced data is lost.
  case powerLoss = "power loss"
  /// A disk is slow, full, failing or erased.
  case diskFaults = "disk faults"
  /// A node blocks publishers.
  case alarms = "resource alarms"
  /// Membership changes, maintenance mode and feature flags.
  case operatorActions = "operator actions"
  /// A wall clock is wrong.
  case clocks = "clock changes"
  /// A process inside a node dies.
  case processCrashes = "crashes inside a node"
}

/// What a fault takes besides a target.
package enum FaultParameter: Hashable, Sendable {
  /// How bad links become.
  case conditions(LinkConditions)
  /// The new policy.
  case mirroring(Mirroring)
  /// The kind of queue whose leaders move.
  case queues(QueueKind)
  /// The step whose links are healed; without it, all links are.
  case step(FaultID)
  /// The program that is interrupted, counted from 1.
  case program(Int)
  /// The function at whose call a failpoint acts.
  case function(ErlangFunction)

  /// The kinds by the name of their member, in plans and in scenarios.
  package enum Kind: String, Hashable, Sendable, CaseIterable {
    /// How bad links become.
    case conditions
    /// The new policy.
    case mirroring
    /// The kind of queue whose leaders move.
    case queues
    /// The step whose links are healed.
    case step
    /// The program that is interrupted.
    case program
    /// The function at whose call a failpoint acts.
    case function
  }

  /// What kind of parameter it is.
  package var kind: Kind {
    switch self {
    case .conditions: .conditions
    case .mirroring: .mirroring
    case .queues: .queues
    case .step: .step
    case .program: .program
    case .function: .function
    }
  }
}

/// A kind of parameter together with the type of its value.
struct ParameterSlot<Value>: Sendable {
  let kind: FaultParameter.Kind
  let value: @Sendable (FaultParameter) -> Value?
}

extension ParameterSlot<LinkConditions> {
  static var conditions: Self {
    Self(kind: .conditions) { if case .conditions(let conditions) = $0 { conditions } else { nil } }
  }
}

extension ParameterSlot<Mirroring> {
  static var mirroring: Self {
    Self(kind: .mirroring) { if case .mirroring(let mirroring) = $0 { mirroring } else { nil } }
  }
}

extension ParameterSlot<QueueKind> {
  static var queues: Self {
    Self(kind: .queues) { if case .queues(let kind) = $0 { kind } else { nil } }
  }
}

// MARK: - The shapes of rows

extension FaultForm {
  /// A fault of the whole cluster that takes nothing.
  static func whole(
    _ fault: Fault, nodes: Int = 1, queues: [QueueKind] = [], endedBy: FaultKind? = nil,
    tries: Trouble...
  ) -> FaultForm {
    FaultForm(
      aim: .nobody, fewestNodes: nodes, queues: queues, endedBy: endedBy,
      tries: tries, make: { _, parameter, _ in parameter == nil ? fault : nil })
  }

  /// A fault of the whole cluster with a parameter.
  static func whole<Value>(
    with slot: ParameterSlot<Value>, queues: [QueueKind] = [], tries: Trouble...,
    make: @escaping @Sendable (Value) -> Fault
  ) -> FaultForm {
    FaultForm(
      aim: .nobody, parameter: slot.kind, queues: queues,
      tries: tries, make: { _, parameter, _ in parameter.flatMap(slot.value).map(make) })
  }

  /// A fault of the whole cluster with options, which `option` declares.
  static func whole(
    queues: [QueueKind], tries: Trouble..., make: @escaping @Sendable (FaultOptions) -> Fault
  ) -> FaultForm {
    FaultForm(aim: .nobody, queues: queues, tries: tries) { _, parameter, options in
      parameter == nil ? make(options) : nil
    }
  }

  /// What undoes one step, or all.
  static func healing(_ make: @escaping @Sendable (FaultID?) -> Fault) -> FaultForm {
    FaultForm(
      aim: .nobody, parameter: .step, requiresParameter: false, isRestoring: true, tries: []
    ) { _, parameter, _ in
      switch parameter {
      case nil: make(nil)
      case .step(let step): make(step)
      case .conditions, .mirroring, .queues, .program, .function: nil
      }
    }
  }

  /// A fault that is aimed at nodes.
  static func aimed(
    _ aim: FaultAim = .anyone, nodes: Int = 1, queues: [QueueKind] = [], endedBy: FaultKind? = nil,
    isRestoring: Bool = false, tries: Trouble..., make: @escaping @Sendable (FaultTarget) -> Fault
  ) -> FaultForm {
    FaultForm(
      aim: aim, fewestNodes: nodes, queues: queues, endedBy: endedBy, isRestoring: isRestoring,
      tries: tries, make: { target, parameter, _ in parameter == nil ? target.map(make) : nil })
  }

  /// A fault that is aimed at nodes and takes a parameter.
  static func aimed<Value>(
    _ aim: FaultAim, with slot: ParameterSlot<Value>, nodes: Int = 1, endedBy: FaultKind? = nil,
    tries: Trouble..., make: @escaping @Sendable (FaultTarget, Value) -> Fault
  ) -> FaultForm {
    FaultForm(
      aim: aim, parameter: slot.kind, fewestNodes: nodes, endedBy: endedBy, tries: tries
    ) { target, parameter, _ in
      guard let target, let value = parameter.flatMap(slot.value) else { return nil }
      return make(target, value)
    }
  }

  /// A fault that is aimed at nodes and has options, which `option` declares.
  static func configurable(
    _ aim: FaultAim = .anyone, nodes: Int = 1, endedBy: FaultKind? = nil, tries: Trouble...,
    make: @escaping @Sendable (FaultTarget, FaultOptions) -> Fault
  ) -> FaultForm {
    FaultForm(aim: aim, fewestNodes: nodes, endedBy: endedBy, tries: tries) {
      target, parameter, options in
      guard let target, parameter == nil else { return nil }
      return make(target, options)
    }
  }

  /// A fault of a program. The step also brings the program back, so no other one has to.
  static func interrupting(by fault: ProgramFault) -> FaultForm {
    let form = FaultForm(aim: .nobody, parameter: .program, tries: [.lostClients]) {
      _, parameter, options in
      guard case .program(let number)? = parameter else { return nil }
      return .program(fault, number: number, options)
    }
    return form.option(.downtime).with(.interruptsProgram)
  }

  /// The faults at protocol points, of one program or of all.
  static var atProtocolPoints: FaultForm {
    let form = FaultForm(
      aim: .nobody, parameter: .program, requiresParameter: false, tries: [.lostClients]
    ) { _, parameter, options in
      if case .program(let number)? = parameter { return .protocolFaults(number: number, options) }
      return parameter == nil ? .protocolFaults(number: nil, options) : nil
    }
    return form.option(.points).with(.interruptsProgram)
  }

  /// A failpoint on one node.
  static func atCall(_ action: FailpointAction, endedBy: FaultKind? = nil, tries: Trouble...)
    -> FaultForm
  {
    let form = FaultForm(aim: .one, parameter: .function, endedBy: endedBy, tries: tries) {
      target, parameter, options in
      guard let target, case .function(let function)? = parameter else { return nil }
      return .atCall(action, target, function, options)
    }
    return form.option(.callTimeout).with(.needsRabbitMQ, .waitsForCall)
  }

  /// The row with one more option.
  func option<Value>(_ key: FaultOptionKey<Value>) -> FaultForm {
    var form = self
    form.options.append(key.option)
    return form
  }

  /// The row with these traits.
  func with(_ traits: FaultTrait...) -> FaultForm {
    var form = self
    form.traits.formUnion(traits)
    return form
  }
}
