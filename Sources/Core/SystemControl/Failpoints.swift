package import Environment
package import Harness
package import Operations

/// What a node does with the callers of a function.
package struct CallTrap: Hashable, Sendable {
  /// How long a caller waits for the controller to kill it, before the node releases it.
  private static let fatalHold = Duration.seconds(30)

  package let function: ErlangFunction
  package let action: FailpointAction
  package var timeout: Duration
  package let hold: Duration
  package let repeatTime: Duration
  /// For the node's log.
  package let label: String

  /// Nil unless the fault is a failpoint.
  package init?(_ fault: Fault, step: FaultID) {
    guard case .atCall(let action, _, let function, let options) = fault else { return nil }
    self.function = function
    self.action = action
    timeout = options[.callTimeout]
    hold = action == .hold ? options[.holdTime] : Self.fatalHold
    repeatTime = options[.repeatTime]
    label = "Failpoint \(step)"
  }

  /// The options of `stoat_failpoint:arm/2`.
  package var erlangOptions: String {
    let times = [("timeout", timeout), ("hold", hold), ("repeat", repeatTime)]
    let entries = times.map { "\($0) => \($1.nanoseconds / 1_000_000)" }.joined(separator: ", ")
    return "#{\(entries), fatal => \(action == .crash), label => \"\(label)\"}"
  }
}

/// What followed when a failpoint killed its caller.
package enum CallerCrash: Sendable {
  /// Every classic and mirrored queue of the node kept answering.
  case sparedClassicQueues
  case hitClassicQueues
}

/// A system whose nodes can suspend a process at a function call. Each node releases its processes
/// by itself when their time is over.
package protocol Failpoints: System {
  /// Prepares the node, and returns the arities with which it has each function.
  func arities(of functions: [ErlangFunction], on node: NodeID)
    async throws(SystemFailure) -> [[Int]]
  /// Returns the first caller once it is suspended, and throws if there is none in time. Its queue
  /// is known if it is a replica of one of these queues.
  func spring(_ trap: CallTrap, queues: [String], on node: NodeID)
    async throws(SystemFailure) -> InnerProcess
  /// Waits for the last hold to end, and returns their number; nil if a process was not released.
  func finish(_ trap: CallTrap, on node: NodeID) async throws(SystemFailure) -> Int?
  /// Kills the first caller; nil if it had exited by itself.
  func crashCaller(of trap: CallTrap, on node: NodeID) async throws(SystemFailure) -> CallerCrash?
  /// Releases all callers now.
  func release(_ trap: CallTrap, on node: NodeID) async
}
