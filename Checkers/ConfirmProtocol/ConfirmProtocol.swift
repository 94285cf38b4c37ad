import Environment
package import Harness
import Operations
package import Record

/// Checks that the broker answers every publish of a confirming channel once and in the right form.
///
/// A number that is never answered is a violation only where nothing excuses it. Definitions are in
/// docs/reference/guarantees.md.
///
/// A missing answer on a surviving session that is not a violation gives unknown, unless a
/// disturbance preceded its deadline.
package struct ConfirmProtocol: RecordChecker {
  package static let name = "confirm-protocol"
  package static let guarantees: [Guarantee] = [.confirmProtocol]

  private struct QueueState {
    var violations: ViolationLog
    var sessions: [SessionRecord.Confirms] = []
    /// Publishes whose outcome is not what the frames say.
    var contradictions = 0
    /// Publishes without an answer, which may not have been due.
    var overdue = 0

    func sum(_ count: (SessionRecord.Confirms) -> Int) -> Int {
      sessions.reduce(0) { $0 + count($1) }
    }
  }

  /// How long a publish without a deadline must have waited before its answer is missed.
  private static let patience = Duration.seconds(10)

  private let record: HistoryRecord
  private let shared: Analyses
  private let faults: FaultView
  private var queues: [QueueState]

  package static func check(_ record: HistoryRecord, _ shared: Analyses) throws(CheckerFailure)
    -> CheckerReport
  {
    if let failure = record.numberingFailure { throw failure }
    var checker = ConfirmProtocol(
      record: record, shared: shared, faults: shared.models.confirms.after(record),
      queues: record.queues.map { _ in .init(violations: .init(limit: record.criteria.witnessLimit))
      })
    for stray in record.strayAnswers {
      let queue = try checker.queue(of: Int(stray.session.rawValue))
      checker.queues[queue].violations.add(stray.witness)
    }
    checker.countContradictions()
    let effects = checker.faults.effects
    for session in record.sessions.indices { try checker.check(session, under: effects) }
    return checker.report
  }

  private func queue(of session: Int) throws(CheckerFailure) -> Int {
    guard let owner = record.sessions[session].owner else {
      throw CheckerFailure("session \(session) is used but never opened in the history")
    }
    guard let client = record.index.client(owner.client) else {
      throw CheckerFailure("session \(session) is opened by a client that the header omits")
    }
    return try record.index.place(of: client.queue)
  }

  private mutating func countContradictions() {
    // Each return that a client could not identify lets it record one acked publish as nacked.
    var returns = record.sessions.map(\.confirms.unknownReturns)
    for message in record.messages where message.flags.contains(.numbered) {
      guard
        message.isConfirmed && !message.flags.contains(.acked)
          || message.outcome == .nacked && !message.flags.contains(.nacked)
      else { continue }
      if message.flags.contains(.acked), returns[Int(message.session)] > 0 {
        returns[Int(message.session)] -= 1
      } else {
        queues[Int(message.queue)].contradictions += 1
      }
    }
  }

  /// An answer was definitely due if the publish timed out, its session lived to the end with
  /// nothing in the way, and a higher number was answered, so that the broker had read it.
  private mutating func check(_ number: Int, under effects: FaultEffects) throws(CheckerFailure) {
    let (session, end) = (record.sessions[number], record.lastEventAt.instant)
    let confirms = session.confirms
    guard confirms.answers + confirms.returns + confirms.unanswered.count > 0 else { return }
    let place = try queue(of: number)
    queues[place].sessions.append(confirms)
    guard let owner = session.owner, record.isOver, !session.isLost, !confirms.unanswered.isEmpty
    else { return }
    let queue = record.header.queues[place]
    let isFannedOut = record.criteria.liveness?.queues.contains {
      $0.id == queue.id && $0.options.fanOut != nil
    }
    let obstacles = effects.only(
      .disturbances + [.publishersBlocked],
      in: isFannedOut == true ? .cluster : faults.model.scope(of: queue, from: [owner.node]))
    for publish in confirms.unanswered {
      let message = publish.message < 0 ? nil : record.messages[Int(publish.message)]
      if message?.isConfirmed == true || message?.outcome == .nacked { continue }
      let writtenAt = publish.writtenAt.instant
      let timedOutAt = message.flatMap {
        $0.outcome == .timedOut && $0.endedAt >= publish.writtenAt ? $0.endedAt.instant : nil
      }
      let due = timedOutAt ?? writtenAt + Self.patience
      guard due <= end, !obstacles.occur(from: writtenAt, to: due) else { continue }
      guard let message, timedOutAt != nil, !obstacles.occur(from: writtenAt),
        confirms.highestAnswered > publish.sequence,
        shared.lag.doubt(from: due, to: end, unseen: end - due) == nil
      else {
        queues[place].overdue += 1
        continue
      }
      queues[place].violations.add(
        Witness(
          message: message.message, operations: [publish.operation], from: writtenAt, to: end,
          text: "publish number \(String(publish.sequence)), with \(message.message), was written "
            + "to \(owner.session, of: owner) at \(writtenAt.text) and never acked or nacked, "
            + "although number \(String(confirms.highestAnswered)) was and the session stayed open")
      )
    }
  }

  private var report: CheckerReport {
    var report = CheckerReport(findings: [], measures: [])
    for (queue, state) in zip(record.queues, queues) {
      var doubt: String?
      if state.contradictions > 0 {
        doubt =
          "the outcome of \(state.contradictions, "publish", "publishes") contradicts the recorded "
          + "acks and nacks"
      } else if state.overdue > 0 {
        doubt =
          "\(state.overdue, "publish was", "publishes were") never acked or nacked on sessions "
          + "that "
          + "stayed open, but the broker may not have received them or may have been blocked"
      }
      let exercises = [
        Exercise(.answeredPublishes, state.sum(\.answeredPublishes)),
        Exercise(.returnedMessages, state.sum(\.returns)),
      ]
      report.findings.append(
        shared.vacuity.finding(
          .confirmProtocol, of: queue.id, state.violations, confirmed: queue.confirmed,
          exercises: exercises, doubt: doubt))
      let counts: [(MeasureName, Int)] = [
        (.answers, state.sum(\.answers)), (.multipleAnswers, state.sum(\.multipleAnswers)),
        (.nacked, state.sum(\.nackedPublishes)), (.returns, state.sum(\.returns)),
        (.unanswered, state.sum(\.unanswered.count)),
      ]
      report.measures += counts.map { Measure($0, queue: queue.id, .count($1)) }
    }
    return report
  }
}

extension StrayAnswer {
  fileprivate var witness: Witness {
    func witness(_ answer: ConfirmAnswer, _ problem: String) -> Witness {
      let kind = "\(answer.positive ? "ack" : "nack")\(answer.multiple ? " (multiple)" : "")"
      return Witness(
        from: at, to: at,
        text: "the \(kind) of number \(String(answer.sequence)) to \(session, of: nil) at "
          + "\(at.text) \(problem)")
    }
    switch kind {
    case .neverPublished(let answer, let highest):
      let given = highest == 0 ? "nothing was published" : "the highest is \(highest)"
      return witness(answer, "is for a number that was never published: \(given)")
    case .alreadyAnswered(let answer):
      return witness(answer, "is for a number that was already answered")
    case .nothingOutstanding(let answer):
      return witness(answer, "covers all publishes, but none was outstanding")
    case .returned(let message):
      return Witness(
        message: message, from: at, to: at,
        text: "\(message) was returned to \(session, of: nil) at \(at.text) with no publish of it "
          + "outstanding; a return must precede its confirm")
    }
  }
}
