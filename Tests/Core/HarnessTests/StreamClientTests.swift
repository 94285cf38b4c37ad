import ClientLogic
import Environment
import Operations
import Testing

@testable import Harness

@Suite struct StreamClientTests {
  /// A reader that has received offset 40.
  private struct Reader {
    private let id = ClientID(0)
    private var interpreter: Interpreter
    private var now = Instant.zero

    init(stays: Bool) {
      var plan = ClientPlan(
        ClientDescription(id: id, role: .consumer, node: NodeID(1), queue: QueueID(0)),
        .consume(Consumption(prefetch: 5, hold: .zero)))
      plan.staysCancelled = stays
      interpreter = Interpreter(
        clients: [plan], queues: [QueueDescription(id: QueueID(0), name: "log", kind: .stream)])
      var receipt = SessionReceipt(tag: 1, message: .foreign, redelivered: false)
      receipt.offset = 40
      _ = take(.phase(.load))
      for event: SessionEvent in [
        .opened(incarnation: 1), .completed(OperationID(0), .accepted),
        .delivered(incarnation: 1, receipt),
      ] {
        _ = take(.session(id, event))
      }
    }

    /// The commands of the next second.
    mutating func take(_ input: Interpreter.Input) -> [SessionCommand] {
      var actions: [Interpreter.Action] = []
      interpreter.receive(input, at: now, into: &actions)
      now = now + .seconds(1)
      interpreter.receive(.tick, at: now, into: &actions)
      return actions.compactMap { if case .submit(_, let command) = $0 { command } else { nil } }
    }
  }

  private let cancel = Interpreter.Input.session(ClientID(0), .consumerCancelled(incarnation: 1))

  @Test func aCancelledReaderResumesAtItsOffset() {
    var (reader, expected) = (
      Reader(stays: false), Subscription(queue: "log", tag: "stoat", prefetch: 5)
    )
    expected.offset = 41
    #expect(reader.take(cancel) == [.subscribe(OperationID(1), expected)])
  }

  @Test func oneThatStaysConnectedIdlesUntilTheDrain() {
    var reader = Reader(stays: true)
    #expect(reader.take(cancel) == [])
    #expect(reader.take(.phase(.drain)) == [.closeChannel])
  }
}
