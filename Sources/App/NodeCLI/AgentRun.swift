import Agent
import Glibc
import Synchronization

/// Where the signal handler writes; -1 before there is one.
private let stopInlet = Atomic<Int32>(-1)

private func noteStop(_ signal: Int32) {
  var byte = UInt8(truncatingIfNeeded: signal)
  _ = write(stopInlet.load(ordering: .relaxed), &byte, 1)
}

/// Serves a controller at the other end of standard input and output until that ends.
func runAgent(_ options: Invocation.Agent) async -> Int32 {
  signal(SIGPIPE, SIG_IGN)
  // Its commands are known by their session if it leads one; a login shell may do so already.
  setsid()
  var ends: [Int32] = [-1, -1]
  guard pipe(&ends) == 0 else {
    report("stoat-node agent: cannot watch for signals: \(String(cString: strerror(errno)))")
    return ExitCode.failure
  }
  for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
  stopInlet.store(ends[1], ordering: .relaxed)
  // The runtime has a thread that takes all signals, so that blocking them would not do.
  for number in [SIGTERM, SIGINT, SIGHUP] { signal(number, noteStop) }
  await AgentServer.serve(
    input: STDIN_FILENO, output: STDOUT_FILENO, stop: ends[0], directory: options.directory,
    sharedLock: options.lock
  ) { isInOrder in
    exit(isInOrder ? ExitCode.success : ExitCode.failure)
  }
  return ExitCode.success
}
