public import Harness
public import Operations

/// How a queue is replicated.
///
/// It gains no cases, so that an exhaustive `switch` keeps compiling. A stream appears as `quorum`;
/// `QueueDescription.isStream` tells them apart.
public enum QueueKind: String, Hashable, Sendable, CaseIterable {
  /// A durable classic queue on one node.
  case plain
  /// A classic queue with a leader and mirrors.
  case mirrored
  /// A queue replicated by Raft.
  case quorum

  init(_ planned: Operations.QueueKind) { self = Self(rawValue: planned.rawValue) ?? .quorum }

  var planned: Operations.QueueKind { Operations.QueueKind(rawValue: rawValue) ?? .quorum }
}

extension QueueDescription {
  /// How it is replicated.
  public var kind: QueueKind {
    get { QueueKind(type) }
    set { type = newValue.planned }
  }

  /// Creates the description of a queue.
  public init(id: QueueID, name: String, kind: QueueKind, deadLetters: QueueID? = nil) {
    self.init(id: id, name: name, kind: kind.planned, deadLetters: deadLetters)
  }
}

extension QueuePlan {
  /// How it is replicated.
  public var kind: QueueKind {
    get { QueueKind(type) }
    set { type = newValue.planned }
  }

  /// Creates the plan of a queue.
  public init(
    id: QueueID, name: String, kind: QueueKind, mirroring: Mirroring, groupSize: Int,
    options: QueueOptions = QueueOptions(), required: [Guarantee], claimed: [Guarantee] = []
  ) {
    self.init(
      id: id, name: name, kind: kind.planned, mirroring: mirroring, groupSize: groupSize,
      options: options, required: required, claimed: claimed)
  }
}

extension RequirementChange {
  /// The queue type; nil for all.
  public var kind: QueueKind? {
    get { type.map(QueueKind.init) }
    set { type = newValue?.planned }
  }

  /// Creates a change.
  public init(kind: QueueKind?, guarantee: Guarantee, isRequired: Bool) {
    self.init(kind: kind?.planned, guarantee: guarantee, isRequired: isRequired)
  }
}

extension Requirements {
  /// The default requirements of a queue type, in a run with or without faults.
  public static func usual(of kind: QueueKind, isFaulted: Bool) -> Requirements {
    usual(of: kind.planned, isFaulted: isFaulted)
  }
}

extension RequeuePolicy {
  /// Where a queue without a delivery limit puts a requeued message.
  public static func declared(by kind: QueueKind, of system: String) -> RequeuePolicy {
    declared(by: kind.planned, of: system)
  }

  /// Where a queue with or without a delivery limit puts a requeued message.
  public static func declared(by kind: QueueKind, of system: String, hasDeliveryLimit: Bool)
    -> RequeuePolicy
  {
    declared(by: kind.planned, of: system, hasDeliveryLimit: hasDeliveryLimit)
  }
}
