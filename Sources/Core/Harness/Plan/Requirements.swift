package import Operations

/// What the verdict on a run asks of one queue.
public struct Requirements: Hashable, Sendable {
  /// What has to have held: the run put it to the test, and nothing contradicts it.
  public var required: [Guarantee]
  /// What the queue claims besides. A violation makes the run invalid; a run that did not put it to
  /// the test, or cannot tell, is none the worse for it.
  public var claimed: [Guarantee]

  /// Requirements.
  public init(required: [Guarantee] = [], claimed: [Guarantee] = []) {
    self.required = required
    self.claimed = claimed
  }

  /// What brokers promise of any queue whose clients confirm and acknowledge, and what its kind
  /// claims besides.
  ///
  /// What consumers are sent keeps to the protocol always. Marks of redeliveries, settled acks and
  /// the order of a channel are claimed by every kind as long as nothing fails, and by quorum
  /// queues whatever fails. One holder at a time and the prefetch are claimed by none once
  /// something fails: a new leader does not know what its consumers hold.
  package static func usual(of kind: QueueKind, isFaulted: Bool) -> Requirements {
    if kind.isLog {
      return Requirements(
        required: [
          .atLeastOnce, .integrity, .channelOrder, .confirmProtocol, .eventualDrain, .stableOffsets,
          .noSkips,
        ], claimed: [.deliveryProtocol])
    }
    var claimed: [Guarantee] = [.deliveryProtocol]
    if !isFaulted || kind == .quorum {
      claimed += [.flaggedRedelivery, .noResurrection, .channelOrder]
    }
    if !isFaulted { claimed += [.exclusiveHold, .prefetch] }
    return Requirements(
      required: [.atLeastOnce, .integrity, .confirmProtocol, .eventualDrain], claimed: claimed)
  }

  /// The linearizability that the plan of a polled queue lists; `impliedClaims` adds the rest.
  package static func linearizability(of kind: QueueKind, isFaulted: Bool) -> [Guarantee] {
    guard isFaulted else { return [.linearizableFIFO, .linearizableBag] }
    return kind == .quorum ? [.linearizableBag] : []
  }

  /// What a queue with the default requirements claims wherever no failure reached it.
  fileprivate static let implied: [Guarantee] = [
    .flaggedRedelivery, .noResurrection, .channelOrder, .exclusiveHold, .prefetch, .linearizableBag,
    .linearizableFIFO, .noInternalErrors,
  ]

  /// Whether a violation of it counts.
  public func concern(_ guarantee: Guarantee) -> Bool {
    required.contains(guarantee) || claimed.contains(guarantee)
  }

  /// Asks for a guarantee, or no longer.
  public mutating func set(_ guarantee: Guarantee, isRequired: Bool) {
    claimed.removeAll { $0 == guarantee }
    required.removeAll { $0 == guarantee }
    if isRequired {
      let wanted = required + [guarantee]
      required = Guarantee.all(including: wanted).filter { wanted.contains($0) }
    }
  }
}

extension QueuePlan {
  /// What it claims wherever no failure reached it, besides what the plan lists. A workload that
  /// replaces the default requirements implies nothing.
  package var impliedClaims: [Guarantee] {
    guard requirements.concern(.deliveryProtocol) else { return [] }
    // An unordered queue is the weaker claim, so its waiver covers both.
    let waived = waived + (waived.contains(.linearizableBag) ? [.linearizableFIFO] : [])
    return (kind.isLog ? [.noInternalErrors] : Requirements.implied).filter {
      !requirements.concern($0) && !waived.contains($0)
    }
  }

  /// Claims no longer what its kind claims only as long as nothing fails.
  package mutating func dropClaimsOfCalm() {
    let (always, calm) = (claimsOfType(isFaulted: true), claimsOfType(isFaulted: false))
    claimed.removeAll { calm.contains($0) && !always.contains($0) }
  }

  private func claimsOfType(isFaulted: Bool) -> [Guarantee] {
    Requirements.usual(of: kind, isFaulted: isFaulted).claimed
      + Requirements.linearizability(of: kind, isFaulted: isFaulted)
  }
}

/// A change that a user makes to what a run requires: `at-least-once`, or `quorum:channel-order`
/// for one kind of queue.
public struct RequirementChange: Hashable, Sendable {
  /// The kind of queue; nil for all.
  package var kind: QueueKind?
  /// The guarantee.
  public var guarantee: Guarantee
  /// Whether it is to be required, or not.
  public var isRequired: Bool

  /// For StoatKit, whose own `kind` hides that name.
  package var type: QueueKind? {
    get { kind }
    set { kind = newValue }
  }

  /// A change.
  package init(kind: QueueKind?, guarantee: Guarantee, isRequired: Bool) {
    self.kind = kind
    self.guarantee = guarantee
    self.isRequired = isRequired
  }
}

extension [QueuePlan] {
  /// Makes a change to every queue that it concerns.
  ///
  /// A queue that only gets the dead letters of others has no publishers, so that what is required
  /// of it is integrity and what its consumers see.
  package mutating func apply(_ change: RequirementChange) {
    let targets = Set(compactMap(\.options.deadLetters))
    for place in indices where change.kind ?? self[place].kind == self[place].kind {
      guard change.guarantee.applies(to: self[place].description) else { continue }
      if change.guarantee == .singleActive, !self[place].options.singleActiveConsumer { continue }
      let isTarget = targets.contains(self[place].id)
      if isTarget, change.isRequired, change.guarantee.isAboutPublishes { continue }
      self[place].requirements.set(change.guarantee, isRequired: change.isRequired)
      self[place].waived.removeAll { $0 == change.guarantee }
      if !change.isRequired, (Requirements.implied + [.progress]).contains(change.guarantee) {
        self[place].waived.append(change.guarantee)
      }
    }
  }
}

extension Guarantee {
  /// Whether only a queue to which clients publish can be put to its test.
  fileprivate var isAboutPublishes: Bool {
    switch self {
    case .atLeastOnce, .deadLetters, .confirmProtocol, .boundedUnavailability, .linearizableFIFO,
      .linearizableBag, .exactlyOnceEffect, .progress:
      true
    default: false
    }
  }
}
