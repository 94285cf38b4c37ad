import Harness
import Operations

/// Asks a broker, through one session, what the protocol alone says of some queues: a passive
/// declaration of each, in order. A value without a session, like `QueueDeclarer`.
package struct QueueCounter: Sendable {
  /// What is to be done next.
  package enum Step: Hashable, Sendable {
    /// Wait for the next event.
    case wait
    /// Hand this to the session.
    case submit(SessionCommand)
    /// Nothing more will be learnt: close the session.
    case finish
  }

  private let names: [String]
  /// The queues' counts, in their order; nil for one that was not counted.
  package private(set) var counts: [PassiveQueueCount?]
  private var next = 0

  /// A counter of the queues with these names.
  package init(_ names: [String]) {
    self.names = names
    counts = Array(repeating: nil, count: names.count)
  }

  /// Takes what the session reported. A queue that the broker does not know costs the channel; the
  /// next one is asked for on a new one. Anything else that goes wrong leaves the rest uncounted:
  /// another look comes soon.
  package mutating func receive(_ event: SessionEvent) -> Step {
    switch event {
    case .opened: return question
    case .completed(_, .counted(let ready, let consumers)):
      return take(.counted(ready: ready, consumers: consumers))
    case .completed(_, .indefinite(.channelClosed(code: 404), _)):
      return take(.unknown) == .finish ? .finish : .wait
    case .completed(_, .indefinite), .completed(_, .failed), .attemptFailed: return .finish
    default: return .wait
    }
  }

  private mutating func take(_ count: PassiveQueueCount) -> Step {
    guard next < names.count else { return .finish }
    counts[next] = count
    next += 1
    return question
  }

  private var question: Step {
    guard next < names.count else { return .finish }
    return .submit(.count(OperationID(UInt32(next)), queue: names[next]))
  }
}

/// What a passive declaration of a queue came to.
package enum PassiveQueueCount: Hashable, Sendable {
  /// The broker counted so many messages that can be delivered, and so many consumers.
  case counted(ready: Int, consumers: Int)
  /// The broker knows no such queue.
  case unknown
}

/// What came of a consumer's question, on its own channel, what its queue holds.
package enum ConsumerFlush: Hashable, Sendable {
  /// It was not told to ask.
  case none
  /// It has no answer yet, or lost its session since.
  case unanswered
  /// Everything that was delivered to it before has come, and so many messages were ready.
  case answered(ready: Int)
}

/// What the clients of a run have of a queue.
package struct ClientHoldings: Hashable, Sendable {
  /// How many of them consume from it.
  package var consumers = 0
  /// How many deliveries they have not settled.
  package var held = 0
  /// How many gets have found it empty so far.
  package var emptyGets = 0
  /// How many consumers were told to ask behind their deliveries and have no answer.
  package var unanswered = 0
  /// The most messages that such an answer called ready; nil if none came.
  package var flushedReady: Int?
  /// The clients of a stream that have not finished the drain.
  package var laggards: [StreamLaggard] = []

  /// No consumers and no messages.
  package init(emptyGets: Int = 0) { self.emptyGets = emptyGets }

  /// Takes what came of one consumer's question.
  mutating func add(_ flush: ConsumerFlush) {
    switch flush {
    case .none: break
    case .unanswered: unanswered += 1
    case .answered(let ready): flushedReady = max(flushedReady ?? 0, ready)
    }
  }
}
