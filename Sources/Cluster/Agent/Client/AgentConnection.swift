import Environment
import Hosts
import Locks

/// A connection to one agent process: requests wait here for their answers.
final class AgentConnection: StreamListener {
  /// What comes of asking.
  enum Reply {
    case answer([UInt8])
    /// The deadline has passed.
    case late
    /// The connection is over, and there is no answer.
    case lost
  }

  private struct Waiting {
    var deadline: ContinuousClock.Instant
    var continuation: CheckedContinuation<Reply, Never>
  }

  private struct State {
    var waiting: [UInt64: Waiting] = [:]
    /// Requests that wait until others are answered.
    var held: [Message] = []
    var hasGreeted = false
    /// Why it is over.
    var end: SystemFailure?
    /// Whether its thread and its channel are gone too.
    var isGone = false
    var closers: [CheckedContinuation<Void, Never>] = []
  }

  /// The most requests that an agent has at a time.
  private static let mostAtOnce = 200

  private let greeting: Greeting
  private let stream: MessageStream
  private let state = Lock(State())

  /// A connection over `channel`, which is closed when the connection is over; throws if there is
  /// no thread for it.
  init(
    _ channel: AgentChannel, to host: String, greeting: Greeting, silence: Silence
  ) throws(SystemFailure) {
    self.greeting = greeting
    guard let stream = MessageStream() else {
      channel.close()
      throw SystemFailure(.failed, "out of file descriptors: raise ulimit -n")
    }
    self.stream = stream
    let hasThread = startOwnThread { [self] in
      let end = stream.run(
        input: channel.descriptor, output: channel.descriptor, silence: silence, listener: self)
      finish(end, channel)
      channel.close()
      leave()
    }
    if !hasThread {
      channel.close()
      throw SystemFailure(.failed, "cannot start a thread for the connection to \(host)")
    }
  }

  /// Why the connection is over; nil while it is not.
  var end: SystemFailure? { state.withLock { $0.end } }

  /// Sends a request and waits for its answer, at most until `deadline`.
  func ask(_ message: Message, by deadline: ContinuousClock.Instant) async -> Reply {
    await withCheckedContinuation { continuation in
      let isOver = state.withLock { state in
        if state.end != nil { return true }
        state.waiting[message.id] = Waiting(deadline: deadline, continuation: continuation)
        state.held.append(message)
        return false
      }
      if isOver { continuation.resume(returning: .lost) } else { sendHeld() }
    }
  }

  /// Lets the connection end, now that nobody needs it.
  func abandon() { stream.close() }

  /// Ends the connection, and returns when its thread and its channel are gone.
  func close() async {
    stream.close()
    await withCheckedContinuation { continuation in
      let isGone = state.withLock { state in
        if !state.isGone { state.closers.append(continuation) }
        return state.isGone
      }
      if isGone { continuation.resume() }
    }
  }

  /// Sends what may be sent now: nothing before the agent has greeted.
  private func sendHeld() {
    state.withLock { state in
      guard state.hasGreeted else { return }
      let room = max(0, Self.mostAtOnce - (state.waiting.count - state.held.count))
      for message in state.held.prefix(room) { stream.send(message) }
      state.held.removeFirst(min(room, state.held.count))
    }
    stream.look()
  }
}

// What the connection's thread calls.
extension AgentConnection {
  var isFull: Bool { false }

  func greeted(_ greeting: Greeting) throws(StreamEnd) {
    guard greeting == self.greeting else { throw .otherVersion(greeting) }
    stream.greet(greeting)
    state.withLock { $0.hasGreeted = true }
    sendHeld()
  }

  func received(_ message: Message) throws(StreamEnd) {
    let waiting = state.withLock { $0.waiting.removeValue(forKey: message.id) }
    waiting?.continuation.resume(returning: .answer(message.bytes))
    sendHeld()
  }

  func expire(at now: ContinuousClock.Instant) -> ContinuousClock.Instant? {
    let (late, next) = state.withLock { state in
      let late = state.waiting.filter { $0.value.deadline <= now }
      for id in late.keys { state.waiting[id] = nil }
      state.held.removeAll { late[$0.id] != nil }
      return (late.values.map(\.continuation), state.waiting.values.map(\.deadline).min())
    }
    for continuation in late { continuation.resume(returning: .late) }
    return next
  }

  private func finish(_ end: StreamEnd, _ channel: AgentChannel) {
    let waiting = state.withLock { state in
      state.end = failure(end, channel)
      defer { (state.waiting, state.held) = ([:], []) }
      return state.waiting.values.map(\.continuation)
    }
    for continuation in waiting { continuation.resume(returning: .lost) }
  }

  private func leave() {
    let closers = state.withLock { state in
      state.isGone = true
      return exchange(&state.closers, with: [])
    }
    for closer in closers { closer.resume() }
  }

  private func failure(_ end: StreamEnd, _ channel: AgentChannel) -> SystemFailure {
    switch end {
    case .hungUp: channel.failure
    case .silent: SystemFailure(.failed, "the agent stopped responding")
    case .garbled(let reason): SystemFailure(.failed, reason)
    case .noGreeting(let text):
      SystemFailure(.unavailable, "expected the agent's greeting, but received: \(text)")
    case .closed: SystemFailure(.failed, "the connection was closed")
    case .otherVersion(let other):
      SystemFailure(
        .unavailable,
        "the host has stoat-node \(other.program) (protocol \(other.protocolVersion)), but "
          + "\(greeting.program) (protocol \(greeting.protocolVersion)) is required: copy the "
          + "matching stoat-node to the host")
    }
  }
}
