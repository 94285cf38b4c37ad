import Program
import Glibc
import Synchronization

/// Where the signal handler writes; -1 while nobody watches.
private let interruptPipe = Atomic<Int32>(-1)

private func noteInterrupt(_ signal: Int32) {
  var byte = UInt8(truncatingIfNeeded: signal)
  _ = write(interruptPipe.load(ordering: .relaxed), &byte, 1)
}

/// Turns Ctrl-C, SIGTERM and the end of a session (SIGHUP) into a call, outside any signal handler.
enum InterruptWatch {
  /// Makes writes to a closed pipe, and to a file that may not grow, errors instead of deaths.
  static func ignoreWriteSignals() {
    signal(SIGPIPE, SIG_IGN)
    signal(SIGXFSZ, SIG_IGN)
  }

  /// The interrupts that arrive from now on; without a call of this, they end the program at once.
  static func interrupts() -> AsyncStream<Int32> {
    AsyncStream { continuation in
      var ends: [Int32] = [-1, -1]
      guard pipe(&ends) == 0 else { return continuation.finish() }
      for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
      interruptPipe.store(ends[1], ordering: .relaxed)
      WaitingThread(ends[0]) { continuation.yield($0) }.start()
      for number in [SIGINT, SIGTERM] { signal(number, noteInterrupt) }
      // nohup ignores SIGHUP for what it starts, and means it.
      let before = signal(SIGHUP, noteInterrupt)
      if unsafeBitCast(before, to: Int.self) == unsafeBitCast(SIG_IGN, to: Int.self) {
        signal(SIGHUP, SIG_IGN)
      }
    }
  }
}

extension InterruptWatch {
  /// Lets signals end the program at once again, for what comes between two runs.
  private static func stop() {
    for number in [SIGINT, SIGTERM] { signal(number, SIG_DFL) }
    let before = signal(SIGHUP, SIG_DFL)
    if unsafeBitCast(before, to: Int.self) == unsafeBitCast(SIG_IGN, to: Int.self) {
      signal(SIGHUP, SIG_IGN)
    }
    let end = interruptPipe.exchange(-1, ordering: .relaxed)
    if end >= 0 { close(end) }
  }

  /// Runs `body`; on a signal does `end`, which ends what the body started, and then the program.
  static func run<Value: Sendable>(
    _ body: @escaping @Sendable () async throws -> Value,
    end: @escaping @Sendable () async -> Void
  ) async throws -> Value {
    try await finish(body) {
      await end()
      Glibc.exit(ExitStatus.interrupted)
    }
  }

  /// Runs `body` to its end. The first signal calls `onInterrupt`, which has to make it return.
  static func finish<Value: Sendable>(
    _ body: @escaping @Sendable () async throws -> Value,
    onInterrupt: @escaping @Sendable () async -> Void
  ) async throws -> Value {
    try await withThrowingTaskGroup(of: Value?.self) { group in
      group.addTask { try await body() }
      group.addTask {
        var interrupts = interrupts().makeAsyncIterator()
        guard await interrupts.next() != nil, !Task.isCancelled else { return nil }
        await onInterrupt()
        return nil
      }
      defer {
        group.cancelAll()
        stop()
      }
      while let value = try await group.next() {
        if let value { return value }
      }
      throw CommandFailure(ExitStatus.failure, "the run ended without a result")
    }
  }
}

/// Reads the pipe on a thread of its own.
private final class WaitingThread: Sendable {
  private let end: Int32
  private let report: @Sendable (Int32) -> Void

  init(_ end: Int32, _ report: @escaping @Sendable (Int32) -> Void) {
    self.end = end
    self.report = report
  }

  func start() {
    var thread = pthread_t()
    let argument = Unmanaged.passRetained(self).toOpaque()
    let status = pthread_create(
      &thread, nil,
      { argument in
        guard let argument else { return nil }
        Unmanaged<WaitingThread>.fromOpaque(argument).takeRetainedValue().wait()
        return nil
      }, argument)
    if status == 0 { pthread_detach(thread) }
  }

  private func wait() {
    defer { close(end) }
    var byte: UInt8 = 0
    while true {
      let count = read(end, &byte, 1)
      if count == 1 { report(Int32(byte)) } else if count == 0 || errno != EINTR { return }
    }
  }
}
