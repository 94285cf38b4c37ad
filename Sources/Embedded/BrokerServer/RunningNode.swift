import Broker
import Environment
import Hosts

/// The node, and what it wants done.
struct RunningNode {
  private var node: BrokerNode
  private var actions: [NodeAction]
  /// What it is told when it is asked for actions, all at once.
  private var inputs: [NodeInput] = []
  private var ends: [ControlNumber] = []
  /// The time of this turn of the loop.
  var now: Instant
  /// From the loop's clock to Unix time, in which the node stores expiry times. It is read once, so
  /// that setting the system clock does not disturb a running node.
  private let unixOffset: Duration

  init(
    _ configuration: NodeConfiguration, recovered: RecoveredJournal, seed: UInt64, at now: Instant
  ) {
    self.now = now
    let unixNow = Instant(nanoseconds: WallClock.unixNanoseconds())
    unixOffset = unixNow - now
    actions = []
    node = BrokerNode(
      configuration, recovered: recovered, generator: SeededGenerator(seed: seed), at: unixNow,
      into: &actions)
  }

  /// When it wants to be told the time.
  var nextTick: Instant? { node.nextTick + (Duration.zero - unixOffset) }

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
      node.receive(inputs, at: now + unixOffset, into: &actions)
      inputs.removeAll(keepingCapacity: true)
    }
    let taken = actions
    actions = []
    return taken
  }
}
