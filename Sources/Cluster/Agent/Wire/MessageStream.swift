import Glibc
import Hosts
import Locks

/// How long an end of a connection bears silence.
package struct Silence: Sendable {
  /// After this time without anything to say, one says that one is there.
  package var sign: Duration
  /// After this time without a word from the other end, the connection is over.
  package var end: Duration

  /// Bounds; the defaults say so every five seconds, and give up after thirty.
  package init(sign: Duration = .seconds(5), end: Duration = .seconds(30)) {
    self.sign = sign
    self.end = end
  }
}

/// Why a connection is over.
enum StreamEnd: Error, Hashable {
  /// The other end hung up, or the way there broke.
  case hungUp
  /// The other end was silent for too long.
  case silent
  /// Something else than a greeting came.
  case noGreeting(String)
  /// What came is not what the other end has to say.
  case garbled(String)
  /// The other end is another version of the program.
  case otherVersion(Greeting)
  /// This end wanted it, or was told to end by a signal.
  case closed
}

/// What an end of a connection does with what it hears; called on the connection's thread.
protocol StreamListener: AnyObject, Sendable {
  /// Whether nothing more is to be read for now.
  var isFull: Bool { get }
  /// The other end has greeted.
  func greeted(_ greeting: Greeting) throws(StreamEnd)
  /// A message has come.
  func received(_ message: Message) throws(StreamEnd)
  /// Time has passed; returns when it wants to know again.
  func expire(at now: ContinuousClock.Instant) -> ContinuousClock.Instant?
}

/// One end of a connection: messages in both directions, many at a time.
///
/// Anybody may say something; one thread, that of `run`, reads and writes.
final class MessageStream: Sendable {
  private struct State {
    /// What is said before all messages.
    var greeting: [UInt8] = []
    var outbox = Outbox()
    var isClosed = false
  }

  private let state = Lock(State())
  private let wake: WakePipe

  /// Nil if the process has no descriptors left.
  init?() {
    guard let wake = WakePipe() else { return nil }
    self.wake = wake
  }

  func greet(_ greeting: Greeting) {
    state.withLock { $0.greeting = greeting.bytes }
    wake.wake()
  }

  func send(_ message: Message) {
    state.withLock { $0.outbox.add(message) }
    wake.wake()
  }

  /// Lets the thread ask its listener again how long it may wait.
  func look() { wake.wake() }

  /// Lets `run` return soon.
  func close() {
    state.withLock { $0.isClosed = true }
    wake.wake()
  }

  /// Reads and writes until the connection is over; blocks.
  func run(
    input: Int32, output: Int32, stop: Int32 = -1, silence: Silence, listener: any StreamListener
  ) -> StreamEnd {
    for end in [input, output] { _ = fcntl(end, F_SETFL, fcntl(end, F_GETFL) | O_NONBLOCK) }
    var loop = StreamLoop(
      input: input, output: output, stop: stop, wake: wake, silence: silence, listener: listener)
    while true {
      do throws(StreamEnd) {
        try step(&loop)
      } catch {
        return error
      }
    }
  }

  private func step(_ loop: inout StreamLoop) throws(StreamEnd) {
    let isClosed = state.withLock { state in
      loop.unsent += state.greeting
      state.greeting = []
      while loop.hasRoom, let frame = state.outbox.frame() { frame.write(to: &loop.unsent) }
      return state.isClosed
    }
    if isClosed { throw .closed }
    try loop.step()
  }
}
