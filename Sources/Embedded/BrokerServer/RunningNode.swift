import Broker
import Environment

/// The node, and what it wants done.
struct RunningNode {
  private var node: BrokerNode
  private var actions: [NodeAction]
  /// What it is told when it is asked for actions, all at once.
  private var inputs: [NodeInput] = []
  private var ends: [ControlNumber] = []
  /// The time of this turn of the loop.
  var now: Instant

  init(
    _ configuration: NodeConfiguration, recovered: RecoveredJournal, seed: UInt64, at now: Instant
  ) {
    self.now = now
    actions = []
    node = BrokerNode(
      configuration, recovered: recovered, generator: SeededGenerator(seed: seed), at: now,
      into: &actions)
  }

  /// When it wants to be told the time.
  var nextTick: Instant? { node.nextTick }

  /// Whether it may want something done.
  var isWaiting: Bool { !actions.isEmpty || !inputs.isEmpty }

  mutating func tell(_ input: NodeInput) {
    if case .control(let number, .shutDown) = input { ends.append(number) }
    inputs.append(input)
  }

  /// Whether this request wanted the node to end.
  func isAskedToEnd(by number: ControlNumber) -> Bool { ends.contains(number) }

  /// What it wants done, in this order, after all that it was told.
  mutating func takeActions() -> [NodeAction] {
    if !inputs.isEmpty {
      node.receive(inputs, at: now, into: &actions)
      inputs.removeAll(keepingCapacity: true)
    }
    let taken = actions
    actions = []
    return taken
  }
}
