import ClientLogic
import Locks
import NIOCore
import NIOPosix
import TestNeeds
import Testing

@testable import Clients

@Suite(.needs(.rabbitMQ)) struct TaskSessionTests {
  private final class UnansweredSession: BrokerSession, Sendable {
    let calls = Lock<[String]>([])

    func start() { calls.withLock { $0.append("start") } }
    func submit(_ command: SessionCommand) {}
    func stop() { calls.withLock { $0.append("stop") } }
  }

  @Test func cancellationEndsTheWaitAndStopsTheSession() async throws {
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    let session = UnansweredSession()
    let waiting = Task {
      try await TaskSession<Void>.perform(on: loop) { task in
        task.run(
          within: .seconds(60), makeSession: { _ in session }, receive: { _ in },
          expire: { .success(()) })
      }
    }
    waiting.cancel()
    await #expect(throws: CancellationError.self) { try await waiting.value }
    let calls = try await loop.submit { session.calls.withLock { $0 } }.get()
    #expect(calls == ["start", "stop"])
  }
}
