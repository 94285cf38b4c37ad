import ClientLogic
import Environment
import Harness
import Operations
import Sessions

/// A client that is not in the history. After a run it publishes through one node to every queue,
/// until each has confirmed a message.
final class PublishProbe {
  /// Message ids use client numbers from here on, which no other client has.
  private static let firstClient: UInt32 = 1 << 30
  private static let retryInterval = Duration.seconds(1)

  let node: NodeID
  /// The queues that have not confirmed a message yet.
  private(set) var waiting: [QueuePlan]
  private let executor: VirtualExecutor
  private var session: (any BrokerSession)?
  /// By operation.
  private var targets: [QueuePlan] = []

  init(of node: NodeID, in system: SimulatedSystem, plan: TestPlan) {
    self.node = node
    executor = system.executor
    waiting = plan.queues
    let settings = SessionSettings(
      name: "probe", credentials: system.credentials, deadlines: plan.deadlines,
      body: MessageBody(nonce: plan.seed))
    session = system.session(to: node, settings: settings) { [weak self] in self?.receive($0) }
    session?.start()
  }

  private func receive(_ event: SessionEvent) {
    switch event {
    case .opened: for queue in waiting { publish(to: queue) }
    case .completed(let operation, let outcome):
      let queue = targets[Int(operation.rawValue)]
      if Self.isAnswer(outcome, of: queue) { return waiting.removeAll { $0.id == queue.id } }
      executor.schedule(at: executor.now + Self.retryInterval) { [weak self] in
        self?.publish(to: queue)
      }
    default: break
    }
  }

  private func publish(to queue: QueuePlan) {
    let number = UInt32(targets.count)
    targets.append(queue)
    let message = MessageID(client: ClientID(Self.firstClient + node.rawValue), sequence: number)
    session?.submit(
      .publish(
        OperationID(number), queue: queue.name, message: message, bytes: MessageBody.minimumBytes))
  }

  /// A queue may have expired, or be full with the messages of the other nodes' probes.
  private static func isAnswer(_ outcome: SessionOutcome, of queue: QueuePlan) -> Bool {
    switch outcome {
    case .confirmed, .failed(.returned): true
    case .indefinite(.nacked, _): queue.dropPolicy.rejectsPublishes
    default: false
    }
  }
}
