import ClientLogic
import Environment
import Harness
import NIOCore

/// One session that does one task, such as declaring or counting queues, on one event loop.
final class TaskSession<Value: Sendable> {
  private let loop: any EventLoop
  private let done: EventLoopPromise<Value>
  private var session: (any BrokerSession)?
  private var isOver = false

  private init(on loop: any EventLoop) {
    self.loop = loop
    done = loop.makePromise()
  }

  /// Calls `begin` on the loop, and waits for its result. Cancellation stops the session, which
  /// would otherwise keep connecting to a stopped cluster until its timeout.
  static func perform(
    on loop: any EventLoop, _ begin: @escaping @Sendable (TaskSession) -> EventLoopFuture<Value>
  ) async throws -> Value {
    let task = try await loop.submit { NIOLoopBound(TaskSession(on: loop), eventLoop: loop) }.get()
    let result = loop.flatSubmit { begin(task.value) }
    return try await withTaskCancellationHandler {
      try await result.get()
    } onCancel: {
      loop.execute { task.value.finish(.failure(CancellationError())) }
    }
  }

  /// Starts the session. Until `finish` is called, its events go to `receive`; at the timeout,
  /// `expire` gives the result.
  func run(
    within timeout: Duration,
    makeSession: (@escaping (SessionEvent) -> Void) -> any BrokerSession,
    receive: @escaping (SessionEvent) -> Void, expire: @escaping () -> Result<Value, any Error>
  ) -> EventLoopFuture<Value> {
    let expiry = loop.assumeIsolated().scheduleTask(in: .nanoseconds(timeout.nanoseconds)) {
      self.finish(expire())
    }
    let session = makeSession { if !self.isOver { receive($0) } }
    self.session = session
    session.start()
    return done.futureResult.always { _ in expiry.cancel() }
  }

  func submit(_ command: SessionCommand) { session?.submit(command) }

  func finish(_ result: Result<Value, any Error>) {
    if isOver { return }
    isOver = true
    done.completeWith(result)
    session?.stop()
    session = nil
  }
}
