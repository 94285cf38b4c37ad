import Harness
import Operations

/// The drop witnesses of a run and their sessions. It belongs to the thread of its `ClientLoop`.
final class DropWitnessLoop {
  /// Witnesses use client numbers from here on, which neither clients nor churners have.
  private static let firstClient: UInt32 = 3 << 30
  /// How many recent drops are remembered, so that the other nodes' copies are not recorded too.
  private static let memory = 100_000

  private let record: (Event) -> Void
  private var witnesses: [DropWitness]
  private(set) var sessions: [any BrokerSession] = []
  private var recorded: Set<MessageID> = []

  init(
    _ witnesses: [DropWitnessPlan.Consumer], connect: ClientLoop.Connect,
    record: @escaping (Event) -> Void
  ) {
    self.witnesses = witnesses.map(DropWitness.init)
    self.record = record
    for (index, witness) in witnesses.enumerated() {
      let client = ClientDescription(
        id: ClientID(Self.firstClient + UInt32(index)), role: .consumer, node: witness.node,
        queue: witness.queue.id)
      let session = connect(client) { [weak self] event in
        guard let self else { return }
        perform(self.witnesses[index].receive(event), for: index)
      }
      sessions.append(session)
    }
  }

  var busy: Int { witnesses.count(where: \.isBusy) }

  /// The end of the drain makes the witnesses empty their queues.
  func observe(_ input: Interpreter.Input) {
    guard case .observed(.broker(let event)) = input,
      event.kind == .drained || event.kind == .undrained
    else { return }
    for index in witnesses.indices { perform(witnesses[index].finish(), for: index) }
  }

  private func perform(_ actions: [DropWitness.Action], for index: Int) {
    let node = witnesses[index].plan.node
    for action in actions {
      switch action {
      case .submit(let command): sessions[index].submit(command)
      case .bound:
        for queue in witnesses[index].plan.sources {
          record(.broker(BrokerEvent(.bound, on: node, of: queue)))
        }
      case .dropped(let message, let queue):
        if recorded.count == Self.memory { recorded.removeAll(keepingCapacity: true) }
        guard recorded.insert(message).inserted else { continue }
        record(.broker(BrokerEvent(.dropped(message), on: node, of: queue)))
      }
    }
  }
}
