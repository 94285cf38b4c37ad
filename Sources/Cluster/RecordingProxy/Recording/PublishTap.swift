import AMQP
import Applications
import DequeModule
import Environment
import Harness
import Operations

/// Records the publishes of one channel and their confirms.
struct PublishTap {
  enum Mode { case unconfirmed, confirms, transactions }

  /// A publish in one of its queues.
  private struct Copy {
    let operation: OperationID
    let queue: QueueID
    let sequence: UInt64
    var facts: PublishFacts
    var isReturned = false
  }

  var mode = Mode.unconfirmed
  private var sessions: ChannelSessions
  private var sequence: UInt64 = 0
  private var request: (exchange: String, key: String, isMandatory: Bool)?
  /// The message whose body is passing.
  private var current: [Copy] = []
  private var remaining: UInt64 = 0
  private var digest = Hasher()
  private var unanswered: Deque<Copy> = []
  /// The last publish of the transaction that is being committed.
  private var committed: UInt64 = 0
  private var lastPublish: Instant?

  init(_ sessions: ChannelSessions) { self.sessions = sessions }

  private var program: Int { sessions.program }

  func isActive(at now: Instant, within time: Duration) -> Bool {
    !unanswered.isEmpty || lastPublish.map { now - $0 < time } == true
  }

  mutating func begin(exchange: String, key: String, isMandatory: Bool) {
    request = (exchange, key, isMandatory)
    if mode != .unconfirmed { sequence += 1 }
  }

  /// Returns the IDs to add to the header, which may grow by `room` bytes.
  mutating func take(_ header: RawContentHeader, room: Int, _ run: inout Recording) -> [MessageID] {
    guard let (exchange, key, isMandatory) = request.take() else { return [] }
    abandonCurrent(run)
    var route = run.topology.route(key: key, headers: header.headers, through: exchange)
    if RawContentHeader.growth(for: route.queues.count) > room {
      (route.queues, route.doubt) = ([], "its header has no room for an ID")
    }
    var subject: String {
      "a publish to the exchange \"\(exchange)\" with the routing key \"\(key)\""
    }
    run.programs[program].summary.published += 1
    if let doubt = route.doubt {
      run.note(.unknownOutcome, of: program, "\(subject) was not followed: \(doubt)")
    } else if route.queues.isEmpty, route.isTemporary {
      run.note(.notFollowed, of: program, "\(subject) was for temporary queues")
    } else if route.queues.isEmpty, !isMandatory, !route.isExpected, run.phase < .recovery {
      let isOptional = route.isBroadcast && (!header.isPersistent || route.passesTransientExchange)
      let known = run.early.firstIndex {
        ($0.program, $0.exchange, $0.isOptional) == (program, exchange, isOptional)
      }
      if let known {
        run.early[known].count += 1
      } else {
        let example = "at \(run.now.inSeconds), \(subject) found no binding"
        run.early.append(
          Recording.EarlyPublishes(
            program: program, exchange: exchange, isOptional: isOptional, example: example))
      }
    } else if route.queues.isEmpty, !isMandatory {
      run.note(.unroutable, of: program, "\(subject) matched no queue")
    }
    for queue in route.queues {
      let session = sessions.session(of: queue, .publish, &run)
      let index = Int(queue.rawValue)
      var facts = PublishFacts()
      (facts.message, facts.awaitsConfirm) = (run.newMessage(of: session), mode != .unconfirmed)
      facts.isTransient =
        run.topology.queues[index].plan.kind != .quorum
        && !(header.isPersistent && run.topology.queues[index].declaration.durable)
      (facts.passedTransientExchange, facts.expiration) = (
        route.passesTransientExchange, header.expiration ?? .max
      )
      current.append(
        Copy(
          operation: run.invoke(.publish(facts.message), on: session, sequence: sequence),
          queue: queue, sequence: sequence, facts: facts))
    }
    let ids = current.map(\.facts.message)
    (remaining, digest) = (header.bodySize, Hasher())
    take(body: [], &run)
    return ids
  }

  mutating func take(body: ArraySlice<UInt8>, _ run: inout Recording) {
    if current.isEmpty { return }
    body.withUnsafeBytes { digest.combine(bytes: $0) }
    remaining -= min(remaining, UInt64(body.count))
    guard remaining == 0 else { return }
    for var copy in current {
      copy.facts.digest = UInt64(truncatingIfNeeded: digest.finalize())
      copy.facts.append(to: &run.publishes)
      if mode == .unconfirmed {
        run.emit(.completed(copy.operation, .info(.timeout)))
      } else {
        unanswered.append(copy)
      }
    }
    if mode == .unconfirmed {
      run.programs[program].resume(.publishing, at: run.now)
    } else {
      run.programs[program].unconfirmed += current.count
    }
    (lastPublish, run.programs[program].lastProgress) = (run.now, run.now)
    current.removeAll(keepingCapacity: true)
  }

  mutating func takeReturn(of ids: [MessageID], _ run: inout Recording) {
    for id in ids {
      guard let queue = run.queue(of: id) else { continue }
      let session = sessions.session(of: queue, .publish, &run)
      run.emit(.returned(session.id, id))
      if let index = unanswered.firstIndex(where: { $0.facts.message == id }) {
        unanswered[index].isReturned = true
      }
    }
  }

  mutating func commit() { committed = sequence }

  mutating func takeCommit(_ run: inout Recording) {
    complete(0...committed, as: .ok(.confirmed), &run)
  }

  mutating func rollBack(_ run: inout Recording) {
    complete(committed + 1 ... .max, as: .fail(.notWritten), &run)
  }

  mutating func answer(_ tag: UInt64, multiple: Bool, as outcome: Outcome, _ run: inout Recording) {
    complete(multiple ? 0...(tag == 0 ? .max : tag) : tag...tag, as: outcome, &run)
  }

  private mutating func complete(
    _ sequences: ClosedRange<UInt64>, as outcome: Outcome, _ run: inout Recording
  ) {
    let answered = unanswered.drop { $0.sequence < sequences.lowerBound }.prefix {
      $0.sequence <= sequences.upperBound
    }.indices
    for copy in unanswered[answered] {
      run.emit(.completed(copy.operation, copy.isReturned ? .fail(.returned) : outcome))
      guard outcome.isConfirmed, !copy.isReturned else { continue }
      run.topology.queues[Int(copy.queue.rawValue)].confirmed += 1
      run.programs[program].lastProgress = run.now
      run.programs[program].resume(.publishing, at: run.now)
    }
    run.programs[program].unconfirmed -= answered.count
    unanswered.removeSubrange(answered)
  }

  mutating func close(_ doubt: Doubt, because reason: String, _ run: inout Recording) {
    if !current.isEmpty {
      run.note(
        mode == .unconfirmed ? .unknownOutcome : .notFollowed, of: program,
        "a publish was cut off before its body was complete")
    }
    abandonCurrent(run)
    complete(0 ... .max, as: .info(doubt), &run)
    sessions.close(because: reason, run)
  }

  /// The broker discards a message whose body is incomplete.
  private mutating func abandonCurrent(_ run: Recording) {
    for copy in current { run.emit(.completed(copy.operation, .fail(.notWritten))) }
    current.removeAll(keepingCapacity: true)
  }
}
