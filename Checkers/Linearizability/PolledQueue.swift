import Environment
import Harness
import Operations

/// What is kept about one queue from which clients get messages: everything in order, unless the
/// queue is not judged.
struct PolledQueue: Sendable {
  /// The times of a get that returned a message.
  private struct Hold: Sendable {
    var askedAt: Instant
    var receivedAt: Instant
    /// When a later reply on its channel showed that the queue had its settlement.
    var provenAt: Instant?
    /// Whether a later failure can undo even a proven ack.
    var mayRollBack = false
  }

  /// Stands for the value of a publish that was not recorded.
  private static let unrecorded: Int32 = -1

  private(set) var recorder = QueueRecorder()
  private(set) var confirmed = 0
  private(set) var answered = 0
  private(set) var dequeuesInDoubt = 0
  private(set) var drainsInDoubt = 0
  private(set) var isPushed = false
  /// Whether what happens is put in order; of a queue that is not judged it is only counted.
  private(set) var isRecorded: Bool
  /// What became of each message that a get brought.
  private var loans: [QueueOperations.LoanEnd] = []
  /// By loan.
  private var holds: [Hold] = []
  private let isQuorum: Bool
  /// Gets, takes and drains that found the queue empty.
  private(set) var empties = 0
  /// Messages that came again after they had gone back.
  private(set) var repeats = 0

  init(isJudged: Bool, isQuorum: Bool) {
    self.isQuorum = isQuorum
    isRecorded = isJudged
  }

  /// Messages are pushed to consumers, so that the queue will not be judged: what was recorded
  /// goes.
  mutating func notePush() {
    isPushed = true
    guard isRecorded else { return }
    isRecorded = false
    recorder = QueueRecorder()
    loans = []
    holds = []
  }

  /// Nothing more comes. Of a history that is cut off nobody knows which sessions were lost after
  /// its end. `disturbedFrom` gives the first disturbed instant from a time on.
  ///
  /// A quorum queue may requeue a message of an open session at a disturbed instant between its get
  /// and the proof of its ack. Other queues may do so later too, if the session was lost. That
  /// explains only the deliveries received after that instant.
  mutating func finish(isOver: Bool, disturbedFrom: (Instant) -> Instant?) {
    guard isRecorded else { return }
    let loans = isOver ? loans : []
    let holds = self.holds
    let isQuorum = self.isQuorum
    func mayBeRequeued(_ loan: Int32, before other: Int32) -> Bool {
      guard holds.indices.contains(Int(loan)) else { return false }
      let hold = holds[Int(loan)]
      guard isQuorum || hold.mayRollBack, let earliest = disturbedFrom(hold.askedAt),
        hold.mayRollBack || earliest <= (hold.provenAt ?? earliest)
      else { return false }
      return !holds.indices.contains(Int(other)) || earliest <= holds[Int(other)].receivedAt
    }
    repeats = recorder.finish(
      { loan in Int(loan) < loans.count ? loans[Int(loan)] : .unknown },
      mayBeRequeued: { mayBeRequeued($0, before: $1) })
  }

  // MARK: - Publishes

  /// A publish was invoked; the number of its value.
  mutating func beginPublish(
    of message: MessageID, operation: Int32, at: Instant
  ) throws(CheckerFailure) -> Int32 {
    guard isRecorded else { return Self.unrecorded }
    return try recorder.beginPublish(of: message, operation: operation, at: at)
  }

  /// A publish was confirmed.
  mutating func confirm(_ value: Int32, at: Instant) {
    if isRecorded { recorder.add(.publish(value), at: at) }
    confirmed += 1
  }

  /// A publish certainly did not happen.
  mutating func withdraw(_ value: Int32) {
    if isRecorded { recorder.withdrawPublish(value) }
  }

  // MARK: - Dequeues

  /// A dequeue was invoked.
  mutating func beginDequeue(
    _ kind: QueueEvent.Kind, operation: Int32, drain: Int32, at: Instant
  ) -> QueueRecorder.Dequeue {
    dequeuesInDoubt += 1
    return begin(kind, operation: operation, drain: drain, at: at)
  }

  /// A drain was invoked.
  mutating func beginDrain(operation: Int32, at: Instant) -> QueueRecorder.Dequeue {
    drainsInDoubt += 1
    return begin(.crashedDrain, operation: operation, drain: operation, at: at)
  }

  private mutating func begin(
    _ kind: QueueEvent.Kind, operation: Int32, drain: Int32, at: Instant
  ) -> QueueRecorder.Dequeue {
    guard isRecorded else {
      return QueueRecorder.Dequeue(operation: operation, begun: Self.unrecorded, drain: drain)
    }
    return recorder.beginDequeue(kind, operation: operation, drain: drain, at: at)
  }

  /// A get brought a message, which it may give back; the number of the loan.
  mutating func lend(askedAt: Instant, at: Instant) -> Int32 {
    loans.append(.kept)
    holds.append(Hold(askedAt: askedAt, receivedAt: at, provenAt: nil))
    return Int32(loans.count - 1)
  }

  /// The queue has shown that it had the settlement of a message.
  mutating func prove(_ loan: Loan, at: Instant) {
    if holds.indices.contains(Int(loan.number)) { holds[Int(loan.number)].provenAt = at }
  }

  /// The session of a proven ack is lost. Only a quorum queue has synced that ack.
  mutating func exposeToRollback(_ loan: Loan) {
    guard !isQuorum, holds.indices.contains(Int(loan.number)) else { return }
    holds[Int(loan.number)].mayRollBack = true
  }

  /// A message that a get brought went back, or may have.
  mutating func end(_ loan: Loan) {
    if isRecorded { loans[Int(loan.number)] = loan.end }
  }

  /// A dequeue ended.
  mutating func end(
    _ dequeue: QueueRecorder.Dequeue, loan: Int32, _ outcome: Outcome, at: Instant
  ) throws(CheckerFailure) {
    switch outcome {
    case .info: return
    case .fail: if isRecorded { recorder.withdrawDequeue(dequeue) }
    case .ok(.message(let receipt)):
      if isRecorded { recorder.add(.dequeue(receipt.message, dequeue, loan: loan), at: at) }
      answered += 1
    case .ok(.empty): noteEmpty(dequeue, at: at)
    case .ok(let answer):
      throw CheckerFailure("dequeue \(dequeue.operation) ends with the answer \(answer)")
    }
    dequeuesInDoubt -= 1
  }

  /// A get cannot have reached the queue, although its outcome is recorded as indeterminate.
  mutating func withdraw(refused dequeue: QueueRecorder.Dequeue) {
    if isRecorded { recorder.withdrawDequeue(dequeue) }
  }

  /// A drain ended.
  mutating func endDrain(_ drain: QueueRecorder.Dequeue, _ outcome: Outcome, at: Instant) {
    if case .info = outcome {
      if isRecorded { recorder.leaveInDoubt(drain) }
      return
    }
    drainsInDoubt -= 1
    if case .ok = outcome {
      noteEmpty(drain, at: at)
    } else if isRecorded {
      recorder.withdrawDequeue(drain)
    }
  }

  private mutating func noteEmpty(_ dequeue: QueueRecorder.Dequeue, at: Instant) {
    if isRecorded { recorder.add(.empty(dequeue), at: at) }
    answered += 1
    empties += 1
  }
}
