import Environment
import Harness
import Operations

extension RecordBuilder {
  /// A publish to a churned or bound queue.
  struct SidePublish: Hashable, Sendable {
    var queue: QueueID
    var node: NodeID?
    var number: Int
    var message: Int?
  }

  /// Enters a publish among those that its channel has to answer.
  mutating func number(_ message: Int32, as written: Written) {
    let session = Int(written.session.rawValue)
    let expected = channels[session].publishes.highest &+ 1
    if written.sequence != expected, record.numberingFailure == nil {
      record.numberingFailure = CheckerFailure(
        "operation \(written.operation) is written as number \(written.sequence) of its session; "
          + "expected number \(expected)")
    }
    channels[session].publishes.add(
      written.sequence,
      .init(
        sequence: written.sequence, operation: written.operation, message: message, writtenAt: now))
  }

  mutating func receive(_ answer: ConfirmAnswer) throws(CheckerFailure) {
    let session = try place(of: answer.session)
    record.sessions[session].confirms.answers += 1
    if answer.multiple { record.sessions[session].confirms.multipleAnswers += 1 }
    let highest = channels[session].publishes.highest
    let sequence = answer.multiple && answer.sequence == 0 ? highest : answer.sequence
    guard sequence > 0, sequence <= highest else {
      return noteStray(.neverPublished(answer, highest: highest), on: answer.session)
    }
    if answer.sequence > 0, !channels[session].publishes.contains(sequence) {
      noteStray(.alreadyAnswered(answer), on: answer.session)
    } else if channels[session].publishes.isEmpty {
      noteStray(.nothingOutstanding(answer), on: answer.session)
    }
    let isConfirm = answer.positive && !channels[session].awaitsUnknownAck
    channels[session].awaitsUnknownAck = false
    let confirms = record.sessions[session].confirms.highestAnswered
    record.sessions[session].confirms.highestAnswered = max(confirms, sequence)
    var step = HistoryRecord.Step.answered
    while let publish = channels[session].publishes.close(sequence, multiple: answer.multiple) {
      record.sessions[session].confirms.answeredPublishes += 1
      if !answer.positive { record.sessions[session].confirms.nackedPublishes += 1 }
      guard publish.message >= 0 else { continue }
      var message = record.messages[Int(publish.message)]
      message.flags.insert(answer.positive ? .acked : .nacked)
      if isConfirm, !message.flags.contains(.returned) {
        message.flags.insert(.promised)
        if message.isUnanswered { confirmLate(message) }
      }
      record.messages[Int(publish.message)] = message
      note(step, publish.message)
      step = .alsoAnswered
    }
  }

  mutating func confirmLate(_ message: MessageRecord) {
    guard record.criteria.rules.keepsAccount else { return }
    let at = Instant(nanoseconds: now)
    record.lateConfirms.append(
      LateConfirm(message: message.message, queue: record.queues[Int(message.queue)].id, at: at))
  }

  mutating func receiveReturn(of message: MessageID, on id: SessionID) throws(CheckerFailure) {
    let session = try place(of: id)
    let number = record.numbers.value(of: message)
    record.sessions[session].confirms.returns += 1
    if let number { record.messages[Int(number)].flags.insert(.returned) }
    if message == .foreign { channels[session].awaitsUnknownAck = true }
    if message == .foreign, record.criteria.rules.keepsAccount, channels[session].hasTimedOut,
      !channels[session].publishes.isEmpty
    {
      record.sessions[session].confirms.unknownReturns += 1
    } else if !channels[session].publishes.contains(where: { $0.message == number }) {
      return noteStray(.returned(message), on: id)
    }
    note(.other)
  }

  private mutating func noteStray(_ kind: StrayAnswer.Kind, on session: SessionID) {
    record.strayAnswers.append(
      StrayAnswer(kind: kind, session: session, at: Instant(nanoseconds: now)))
    note(.other)
  }

  /// Counts the confirms of churned and bound queues, and notes what operators did and what the
  /// witness of drops got.
  mutating func countSideClient(_ event: BrokerEvent) throws(CheckerFailure) {
    note(.other)
    if case .dropped(let message)? = event.dropReport, record.witnessedDrops[message] == nil {
      record.witnessedDrops[message] = now
    }
    guard let id = event.queue, let queue = try? record.index.place(of: id) else { return }
    if event.dropReport == .bound { record.queues[queue].hasDropWitness = true }
    guard case .churn(let operation)? = event.evidence else { return }
    if let operated = operation.byOperator { return try take(operation, operated, on: queue) }
    guard operation.isPublish else { return }
    let publish = SidePublish(
      queue: id, node: event.node, number: operation.number, message: operation.message)
    if operation.stage == .info { overdueSidePublishes.insert(publish) }
    guard operation.stage == .ok else { return }
    record.queues[queue].sideConfirms.all += 1
    if overdueSidePublishes.remove(publish) != nil { record.queues[queue].sideConfirms.late += 1 }
  }
}
