import Harness
import Operations

/// What was recorded of one queue; all instants in nanoseconds.
struct QueueDeliveries: Sendable {
  /// An answer that there was nothing in the queue.
  struct Empty: Sendable {
    var operation: UInt32
    /// -1 if the history does not name it.
    var session: Int32 = -1
    var invokedAt: Int64
    var endedAt: Int64
  }
  /// A get or take that brought a message.
  struct Get: Sendable {
    var delivery: Int32
    var operation: UInt32
    var invokedAt: Int64
  }

  /// A consume, a cancel, or a dequeue without an answer.
  struct Request: Sendable {
    var action: Action
    /// -1 if the history does not name it.
    var session: Int32
    var invokedAt: Int64
  }

  /// The delivery of a message that had not been published to the queue.
  struct Stray: Sendable {
    var message: MessageID
    var at: Int64
    /// The message's number if its publish has the same instant, and so may have come first.
    var simultaneous: Int32?
  }

  /// Something that may hold messages that nobody saw.
  struct Hidden: Sendable {
    var since: Int64
    /// How many; `.max` for any number.
    var most: Int
    /// It can only hold what it holds unseen if this session was lost; -1 for none.
    var session: Int32
  }
  /// A delivery that surely was back in the queue again.
  struct Return: Sendable {
    var delivery: Int32
    /// By then, at the latest.
    var doneAt: Int64
    /// The get or take whose answer shows it: what it brought instead, or the number of its answer
    /// among those that the queue was empty; -1 for none. The message was back all the time in
    /// which that was decided.
    var brought: Int32 = -1
    var foundEmpty: Int32 = -1
  }
  /// The numbers of the messages that were published to it.
  var messages: [Int32] = []
  var confirmed = 0
  var empties: [Empty] = []
  var hidden: [Hidden] = []
  var gets: [Get] = []
  var requests: [Request] = []
  var strays: [Stray] = []
  var returns: [Return] = []
  /// When it was proved empty, in order.
  var proofs: [Int64] = []
  /// Takes and drains of which nobody knows what they took, and settlements of what nobody saw.
  var takesInDoubt = 0

  /// A session cancels its consumer. Deliveries in flight may be requeued unseen, even if the
  /// session survives.
  mutating func cancelConsumer(of session: Int32) {
    guard let place = hidden.lastIndex(where: { $0.session == session }) else { return }
    hidden[place].session = -1
  }

  /// A get, take or drain may have brought something that nobody saw.
  mutating func doubt(_ action: Action, since: Int64, session: Int32) {
    requests.append(Request(action: action, session: session, invokedAt: since))
    switch action {
    case .get: hidden.append(Hidden(since: since, most: 1, session: -1))
    case .take:
      hidden.append(Hidden(since: since, most: 1, session: -1))
      takesInDoubt += 1
    case .drain:
      hidden.append(Hidden(since: since, most: .max, session: -1))
      takesInDoubt += 1
    case .publish, .consume, .cancel: break
    }
  }
}
