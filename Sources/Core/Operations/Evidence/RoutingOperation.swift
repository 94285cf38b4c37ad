/// What a client of the routing workload does. A history has it in a `queueOperation` event, whose
/// queue is the template and whose node is the one to which the client is connected.
package struct RoutingOperation: Hashable, Sendable {
  /// What the client requests or observes.
  package enum Function: UInt8, Hashable, Sendable, NamedCase {
    /// Declares the client's durable queue.
    case declare
    case subscribe
    case bind
    case unbind
    case publish
    /// Publishes directly to the client's queue, behind everything that is confirmed.
    case fence
    case receive
    /// The subscription or its channel has ended.
    case close

    /// The word in files.
    package var name: String {
      switch self {
      case .declare: "declare"
      case .subscribe: "subscribe"
      case .bind: "bind"
      case .unbind: "unbind"
      case .publish: "publish"
      case .fence: "fence"
      case .receive: "receive"
      case .close: "close"
      }
    }
  }

  /// The version of `RoutingTable`, to which `subject` refers.
  package var version = 1
  package var function: Function
  /// The index of the binding that is changed, or of the route of a publish.
  package var subject: Int?

  package init(_ function: Function, subject: Int? = nil) {
    self.function = function
    self.subject = subject
  }
}

extension QueueDescription {
  package static let routingSuffix = ".routing"

  /// Whether the routing workload declares queues with the type and policy of this one.
  package var isRoutingTemplate: Bool { name.hasSuffix(Self.routingSuffix) }
}
