import Environment
import Harness
import Operations

/// Where a publisher is in its `PublishRounds`.
struct RoundState: Sendable {
  enum Stage: Hashable, Sendable {
    case publishing
    case awaitingConfirms(until: Instant)
    /// It has closed its session, and offers nothing for a while unless the next one opens.
    case closing(until: Instant)
    case endingTransaction
  }

  let plan: PublishRounds
  let mode: SessionStyle.Mode
  private(set) var round: PublishRounds.Round
  var stage = Stage.publishing
  var sent = 0
  /// The publishes without confirms that have yet to be written, or that await the round's end.
  var messages: [OperationID: MessageID] = [:]
  var written: [OperationID] = []
  var returned: Set<MessageID> = []
  /// Whether the written publishes await the answer to a close.
  var awaitsCloseAnswer = false
  /// How many waits have ended in vain since the last confirm.
  var vainWaits = 0
  private var number: UInt64 = 0

  init(_ plan: PublishRounds, mode: SessionStyle.Mode) {
    (self.plan, self.mode, round) = (plan, mode, plan.round(0))
  }

  mutating func beginNext() {
    number += 1
    (round, stage, sent) = (plan.round(number), .publishing, 0)
  }
}

/// Publishers that work in rounds.
///
/// A publish without confirms stays open in the history until its round ends. A commit confirms
/// it, a rollback makes it one that was never sent, and an answered close ends it as
/// `Doubt.closedInOrder`.
extension Interpreter {
  /// How long a publisher waits for its confirms, and for its next session.
  private static let roundPatience = Duration.seconds(1)
  /// Each wait in vain doubles the next, so that a slow queue does not look like a stalled one.
  private static let mostDoublings = 3

  /// Ends the round if that is due. Returns until when the publisher must wait; nil if it need not.
  mutating func pauseBetweenRounds(_ index: Int, at now: Instant, into actions: inout [Action])
    -> Instant?
  {
    guard let state = clients[index].rounds else { return nil }
    switch state.stage {
    case .publishing:
      let isCutShort = phase != .load && state.mode != .confirmed && state.sent > 0
      guard state.sent >= state.round.messages || isCutShort else { return nil }
      let patience = state.mode == .confirmed && state.round.awaitsConfirms
      let wait = Self.roundPatience * (1 << min(state.vainWaits, Self.mostDoublings))
      clients[index].rounds?.stage = .awaitingConfirms(until: patience ? now + wait : now)
    case .awaitingConfirms(let until):
      if clients[index].outstanding > 0, now < until { return until }
      if state.round.awaitsConfirms, clients[index].outstanding > 0 {
        clients[index].rounds?.vainWaits += 1
      }
      endRound(state.round.ending, of: index, at: now, into: &actions)
    case .closing(let until):
      if now < until || state.awaitsCloseAnswer { return max(until, now + Self.roundPatience) }
      clients[index].rounds?.beginNext()
    case .endingTransaction: return now + Self.roundPatience
    }
    return pauseBetweenRounds(index, at: now, into: &actions)
  }

  private mutating func endRound(
    _ ending: PublishRounds.Ending, of index: Int, at now: Instant, into actions: inout [Action]
  ) {
    let client = clients[index].description.id
    if ending == .commit || ending == .rollback {
      clients[index].rounds?.stage = .endingTransaction
      let command = SessionCommand.endTransaction(Self.flushing(client), commits: ending == .commit)
      return actions.append(.submit(client, command))
    }
    guard clients[index].session != nil else { return clients[index].rounds?.beginNext() ?? () }
    let isUnconfirmed = clients[index].rounds?.mode == .unconfirmed
    clients[index].rounds?.stage = .closing(until: now + Self.roundPatience)
    clients[index].rounds?.awaitsCloseAnswer = isUnconfirmed
    let command: SessionCommand =
      ending == .closeChannel
      ? .closeChannel : ending == .closeConnection ? .closeConnection : .drop
    actions.append(.submit(client, command))
  }

  /// Takes an event of the session first, and returns whether nothing else is to be done with it.
  mutating func followRound(
    _ event: SessionEvent, of index: Int, at now: Instant, into actions: inout [Action]
  ) -> Bool {
    guard let state = clients[index].rounds else { return false }
    let interrupted = SessionOutcome.indefinite(.connectionLost, "")
    switch event {
    case .opened, .attemptFailed:
      completeWritten(of: index, as: interrupted, at: now, into: &actions)
      if case .opened = event, case .closing = state.stage { clients[index].rounds?.beginNext() }
    case .lost where !state.awaitsCloseAnswer && state.stage != .endingTransaction:
      completeWritten(of: index, as: interrupted, at: now, into: &actions)
    case .closeAnswered:
      completeWritten(of: index, as: .indefinite(.closedInOrder, ""), at: now, into: &actions)
    case .completed(Self.flushing(clients[index].description.id), let outcome):
      // RabbitMQ answers PRECONDITION_FAILED to a commit of which a queue has rejected a part.
      let result: SessionOutcome =
        switch outcome {
        case .accepted: .confirmed
        case .indefinite(.channelClosed(code: 406), let reason): .indefinite(.nacked, reason)
        default: interrupted
        }
      completeWritten(of: index, as: result, at: now, into: &actions)
      clients[index].rounds?.beginNext()
      return true
    case .written where state.round.ending == .rollback: return true
    case .completed(let operation, .accepted) where state.messages[operation] != nil:
      clients[index].rounds?.written.append(operation)
      return true
    case .completed(let operation, let outcome):
      clients[index].rounds?.messages[operation] = nil
      if outcome == .confirmed { clients[index].rounds?.vainWaits = 0 }
    case .returned(_, let message) where state.mode == .transactional:
      clients[index].rounds?.returned.insert(message)
      return true
    default: break
    }
    return false
  }

  private mutating func completeWritten(
    of index: Int, as outcome: SessionOutcome, at now: Instant, into actions: inout [Action]
  ) {
    guard var state = clients[index].rounds else { return }
    for operation in state.written {
      let message = state.messages.removeValue(forKey: operation)
      var own = message.map(state.returned.contains) == true ? .failed(.returned) : outcome
      if state.round.ending == .rollback { own = .failed(.notWritten) }
      complete(operation, own, of: index, at: now, into: &actions)
    }
    (state.written, state.returned, state.awaitsCloseAnswer) = ([], [], false)
    clients[index].rounds = state
  }
}
