/// The invocation or the completion of an operation on a churned queue.
///
/// Churned queues are not listed in a history's header. One is identified by the event's `queue`
/// (its template), the event's `node` (where its client is connected) and `number`. Each such
/// client has one operation outstanding at a time.
public struct ChurnOperation: Hashable, Sendable {
  /// What the client asks for.
  public enum Function: UInt8, Hashable, Sendable, CaseIterable {
    /// Declares a durable queue.
    case declare = 0
    /// Declares a transient queue, which may also be exclusive.
    case declareTransient = 1
    /// Publishes a message, mandatory and with confirms.
    case publish = 2
    /// Deletes the queue.
    case delete = 3
    /// Publishes a last message in the audit. The broker returns it if the queue does not exist.
    case probe = 4
    /// Gets one message in the audit.
    case get = 5
  }

  /// Whether the operation begins, or how it ended.
  public enum Stage: UInt8, Hashable, Sendable, CaseIterable {
    /// The client invoked it.
    case invoke = 0
    /// The broker confirmed or answered it.
    case ok = 1
    /// It was not sent.
    case fail = 2
    /// It is indeterminate.
    case info = 3
    /// The broker returned the message as unroutable.
    case returned = 4
    /// The get found the queue empty.
    case empty = 5
  }

  /// The number of the queue among those of its client; never reused in a run.
  public var number: Int
  /// What the client asks for.
  public var function: Function
  /// Whether the operation begins, or how it ended.
  public var stage: Stage
  /// The message published or received, numbered per client; nil for a corrupt or foreign one.
  public var message: Int?
  /// The version of the `DropReport` that it holds; nil for a churned queue.
  package var witnessVersion: UInt32?
  /// In a `DropReport`, the client that published `message`.
  package var publisher: UInt32?
  /// In the routing workload it replaces `function`, and `number` and `publisher` are clients.
  package var routing: RoutingOperation?
  /// For an operator's action it replaces `function`.
  package var byOperator: OperatorOperation?
  /// For a fault of a storm it replaces `function`, and `number` is the storm's step.
  package var storm: StormFault?

  /// An invocation or completion.
  public init(number: Int, function: Function, stage: Stage, message: Int? = nil) {
    self.number = number
    self.function = function
    self.stage = stage
    self.message = message
  }
}

extension ChurnOperation: CustomStringConvertible {
  /// For example `ok publish, queue 3, message 7`.
  public var description: String {
    let suffix = message.map { ", message \($0)" } ?? ""
    return "\(stage.name) \(function.name), queue \(number)\(suffix)"
  }
}

extension ChurnOperation.Function: NamedCase {
  /// The word in files.
  package var name: String {
    switch self {
    case .declare: "declare"
    case .declareTransient: "declare-transient"
    case .publish: "publish"
    case .delete: "delete"
    case .probe: "probe"
    case .get: "get"
    }
  }
}

extension ChurnOperation.Stage: NamedCase {
  /// The word in files.
  package var name: String {
    switch self {
    case .invoke: "invoke"
    case .ok: "ok"
    case .fail: "fail"
    case .info: "info"
    case .returned: "returned"
    case .empty: "empty"
    }
  }
}

extension QueueDescription {
  /// The end of a template's name. The name marks it, because headers and policies have only names.
  package static let churnSuffix = ".churn"

  /// Whether churned queues are declared with the type, arguments and policy of this queue.
  package var isChurnTemplate: Bool { name.hasSuffix(Self.churnSuffix) }

  /// The name of a queue that is churned with this one as its template.
  package func churnedName(node: NodeID, number: Int) -> String { "\(name).\(node).\(number)" }
}

extension ChurnOperation {
  /// Whether it publishes a message of the workload; probes, fences and drop reports do not.
  package var isPublish: Bool {
    witnessVersion == nil && (routing.map { $0.function == .publish } ?? (function == .publish))
  }

  /// Whether it publishes a probe or a fence.
  package var isAuditPublish: Bool {
    witnessVersion == nil && (routing.map { $0.function == .fence } ?? (function == .probe))
  }
}
