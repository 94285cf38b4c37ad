import Harness
import Locks
import Operations

/// What operator faults have changed, so that it can be undone before recovery. Undoing is
/// idempotent, so an entry stays after a step has ended its fault.
final class OperatorChanges: Sendable {
  /// An alarm that a step has raised on a node.
  struct Alarm: Sendable {
    var step: FaultID
    var node: NodeID
    var resource: ResourceAlarm
    var isHealed = false
  }

  /// A node's membership in quorum queues, given by name.
  struct Membership: Sendable {
    var node: NodeID
    var queues: [String]
  }

  private struct State {
    var alarms: [Alarm] = []
    var removals: [Membership] = []
    var drained: [NodeID] = []
  }
  private let state = Lock(State())

  var alarms: [Alarm] { state.withLock { $0.alarms } }
  var removals: [Membership] { state.withLock { $0.removals } }
  var drained: [NodeID] { state.withLock { $0.drained } }

  func noteDrain(of nodes: [NodeID]) { state.withLock { $0.drained += nodes } }

  func noteRemoval(of node: NodeID, from queues: [String]) {
    state.withLock { $0.removals.append(Membership(node: node, queues: queues)) }
  }

  func noteAlarm(_ resource: ResourceAlarm, on nodes: [NodeID], by step: FaultID) {
    let raised = nodes.map { Alarm(step: step, node: $0, resource: resource) }
    state.withLock { $0.alarms += raised }
  }

  /// Ends a step's alarms, and returns the nodes on which no other step holds the same alarm.
  func releaseAlarms(of step: FaultID) -> [NodeID] {
    let all = state.withLock { state -> [Alarm] in
      for index in state.alarms.indices where state.alarms[index].step == step {
        state.alarms[index].isHealed = true
      }
      return state.alarms
    }
    let held = all.filter { !$0.isHealed }
    return all.filter { alarm in
      alarm.step == step
        && !held.contains { $0.node == alarm.node && $0.resource == alarm.resource }
    }.map(\.node)
  }
}
