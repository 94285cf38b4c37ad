import Glibc

/// Runs `body` on a thread of its own, so that a call that blocks does not hold up a thread of the
/// cooperative pool. If no thread can be had, it runs where it is.
package func onOwnThread<Value: Sendable, Failure: Error>(
  _ body: @escaping @Sendable () throws(Failure) -> Value
) async throws(Failure) -> Value {
  let result: Result<Value, Failure> = await withCheckedContinuation { continuation in
    let work: @Sendable () -> Void = { continuation.resume(returning: Result(catching: body)) }
    if !startOwnThread(work) { work() }
  }
  return try result.get()
}

/// Starts a thread that does `body` and ends; false if no thread can be had, and nothing is done.
///
/// All signals are blocked on that thread: they are for the program's other threads, and writing to
/// a closed pipe is an error there, not a death.
package func startOwnThread(_ body: @escaping @Sendable () -> Void) -> Bool {
  let work = Unmanaged.passRetained(ThreadWork(body))
  var thread = pthread_t()
  // glibc's pthread_detach can read the unmapped stack of a thread that has just ended.
  var attributes = pthread_attr_t()
  pthread_attr_init(&attributes)
  defer { pthread_attr_destroy(&attributes) }
  pthread_attr_setdetachstate(&attributes, Int32(PTHREAD_CREATE_DETACHED))
  guard pthread_create(&thread, &attributes, threadMain, work.toOpaque()) == 0 else {
    work.release()
    return false
  }
  return true
}

private final class ThreadWork: Sendable {
  let body: @Sendable () -> Void

  init(_ body: @escaping @Sendable () -> Void) {
    self.body = body
  }
}

private func threadMain(_ argument: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
  guard let argument else { return nil }
  var all = sigset_t()
  sigfillset(&all)
  pthread_sigmask(SIG_BLOCK, &all, nil)
  Unmanaged<ThreadWork>.fromOpaque(argument).takeRetainedValue().body()
  return nil
}
