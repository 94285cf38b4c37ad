import Hosts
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
      _ = startOwnThread { [end = ends[0]] in forward(from: end, to: continuation) }
      setHandler(noteInterrupt)
    }
  }

  /// Reads the pipe until it is closed.
  private static func forward(from end: Int32, to stream: AsyncStream<Int32>.Continuation) {
    defer { close(end) }
    var byte: UInt8 = 0
    while true {
      let count = read(end, &byte, 1)
      if count == 1 { stream.yield(Int32(byte)) } else if count == 0 || errno != EINTR { return }
    }
  }

  private static func setHandler(_ handler: sig_t?) {
    for number in [SIGINT, SIGTERM] { signal(number, handler) }
    // nohup ignores SIGHUP for what it starts, and means it.
    let before = signal(SIGHUP, handler)
    if unsafeBitCast(before, to: Int.self) == unsafeBitCast(SIG_IGN, to: Int.self) {
      signal(SIGHUP, SIG_IGN)
    }
  }
}

extension InterruptWatch {
  /// Lets signals end the program at once again, for what comes between two runs.
  private static func stop() {
    setHandler(SIG_DFL)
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
