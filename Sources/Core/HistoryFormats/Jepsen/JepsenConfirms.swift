import Operations

/// Matches a channel's confirms with the publishes of an export, including those that timed out.
struct JepsenConfirms: Sendable {
  private struct Publish: Sendable {
    var message: MessageID
    /// The index of its pair in the export.
    var place: Int
    var isConfirmed = false
    var hasCompleted = false
  }

  /// The publishes that are open, or indeterminate and unanswered.
  private var publishes: [OperationID: Publish] = [:]
  /// By session, in the order in which they were written.
  private var unanswered: [SessionID: ArraySlice<Written>] = [:]
  /// The broker acks a returned message too.
  private var returned: Set<MessageID> = []

  mutating func publish(_ message: MessageID, as operation: OperationID, at place: Int) {
    publishes[operation] = Publish(message: message, place: place)
  }

  mutating func observe(_ written: Written) {
    guard written.sequence > 0, publishes[written.operation] != nil else { return }
    unanswered[written.session, default: []].append(written)
  }

  mutating func noteReturn(of message: MessageID) { returned.insert(message) }

  /// The outcome to export: confirmed instead of indeterminate if the confirm has arrived.
  mutating func complete(_ operation: OperationID, _ outcome: Outcome) -> Outcome {
    guard var publish = publishes.removeValue(forKey: operation), case .info(let doubt) = outcome,
      doubt != .nacked
    else { return outcome }
    if publish.isConfirmed { return .ok(.confirmed) }
    publish.hasCompleted = true
    publishes[operation] = publish
    return outcome
  }

  /// The pairs of the publishes that an answer confirms.
  mutating func confirmed(by answer: ConfirmAnswer) -> [Int] {
    guard var waiting = unanswered.removeValue(forKey: answer.session) else { return [] }
    defer { unanswered[answer.session] = waiting }
    var answered: [Written] = []
    if answer.multiple {
      answered += waiting.prefix { answer.sequence == 0 || $0.sequence <= answer.sequence }
      waiting.removeFirst(answered.count)
    } else if let index = waiting.firstIndex(where: { $0.sequence == answer.sequence }) {
      answered = [index == waiting.startIndex ? waiting.removeFirst() : waiting.remove(at: index)]
    }
    guard answer.positive else { return [] }
    return answered.compactMap { written in
      guard var publish = publishes[written.operation], !returned.contains(publish.message) else {
        return nil
      }
      publish.isConfirmed = true
      publishes[written.operation] = publish.hasCompleted ? nil : publish
      return publish.place
    }
  }
}
