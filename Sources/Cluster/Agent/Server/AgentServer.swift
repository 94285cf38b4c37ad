import Environment
import Glibc
import Hosts
import Locks

/// The far end of an `AgentHost`: answers requests until its channel or its process is ended.
package enum AgentServer {
  /// Serves one client over two descriptors, with files in `directory`; then ends the commands that
  /// still run, and calls `quit`, since other requests may go on for minutes. `stop` becomes
  /// readable when the agent is to end. With `sharedLock`, a path, no other agent with the same one
  /// may be there.
  package static func serve(
    input: Int32, output: Int32, stop: Int32, directory: String, sharedLock: String? = nil,
    silence: Silence = Silence(),
    quit: @Sendable (_ isInOrder: Bool) -> Never
  ) async {
    let (requests, feed) = AsyncStream<Message>.makeStream()
    guard let stream = MessageStream() else { quit(false) }
    let reception = AgentReception(feed)
    stream.greet(Greeting(program: AgentProgram.version))
    let hasThread = startOwnThread {
      _ = stream.run(
        input: input, output: output, stop: stop, silence: silence, listener: reception)
      feed.finish()
    }
    guard hasThread else { quit(false) }
    let session = AgentSession(directory: directory, sharedLock: sharedLock)
    await withDiscardingTaskGroup { group in
      for await request in requests {
        group.addTask {
          let answer = await session.answer(to: request)
          reception.leave()
          stream.send(Message(id: request.id, bytes: answer))
        }
      }
      await session.end()
      quit(true)
    }
  }
}

/// Takes requests from the connection's thread.
private final class AgentReception: StreamListener {
  /// The most requests at a time; a client of ours sends fewer.
  private static let mostAtOnce = 256

  private let feed: AsyncStream<Message>.Continuation
  private let present = Lock(0)

  init(_ feed: AsyncStream<Message>.Continuation) { self.feed = feed }

  var isFull: Bool { present.withLock { $0 >= Self.mostAtOnce } }

  func greeted(_ greeting: Greeting) throws(StreamEnd) {
    guard greeting == Greeting(program: AgentProgram.version) else { throw .otherVersion(greeting) }
  }

  func received(_ message: Message) {
    present.withLock { $0 += 1 }
    feed.yield(message)
  }

  func leave() { present.withLock { $0 -= 1 } }

  func expire(at now: ContinuousClock.Instant) -> ContinuousClock.Instant? { nil }
}
