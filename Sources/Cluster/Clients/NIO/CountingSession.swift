import Environment
import Harness
import NIOCore

/// One session that counts what is in queues, on one event loop.
final class CountingSession {
  private let loop: any EventLoop
  private let done: EventLoopPromise<[PassiveQueueCount?]>
  private var counter: QueueCounter
  private var session: (any BrokerSession)?
  private var isOver = false

  init(_ counter: QueueCounter, on loop: any EventLoop) {
    self.counter = counter
    self.loop = loop
    done = loop.makePromise()
  }

  /// What was counted when the session ended, or when the time was over.
  func run(
    within timeout: Duration,
    makeSession: (@escaping (SessionEvent) -> Void) -> any BrokerSession
  ) -> EventLoopFuture<[PassiveQueueCount?]> {
    let bound = NIOLoopBound(self, eventLoop: loop)
    let expiry = loop.scheduleTask(in: .nanoseconds(timeout.nanoseconds)) { bound.value.finish() }
    let session = makeSession { bound.value.receive($0) }
    self.session = session
    session.start()
    return done.futureResult.always { _ in expiry.cancel() }
  }

  private func receive(_ event: SessionEvent) {
    if isOver { return }
    switch counter.receive(event) {
    case .wait: break
    case .submit(let command): session?.submit(command)
    case .finish: finish()
    }
  }

  private func finish() {
    if isOver { return }
    isOver = true
    done.succeed(counter.counts)
    session?.stop()
    session = nil
  }
}
