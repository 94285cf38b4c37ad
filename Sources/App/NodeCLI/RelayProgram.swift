import Glibc
import Relays
import Sockets

/// Runs a relay until it is told to end; returns the exit code.
func runRelay(_ options: Invocation.Relay) -> Int32 {
  prepareDaemon()
  do {
    let configuration = RelayEngine.Configuration(
      controlPath: options.controlPath, maxLifetime: .seconds(options.lifetimeSeconds),
      stopDescriptor: try StopSignals.descriptor())
    let engine = try RelayEngine(configuration) { report("relay: \($0)") }
    report("relay: process \(getpid()) is listening for commands at \(options.controlPath)")
    engine.run()
    report("relay: stopped")
    return ExitCode.success
  } catch {
    report("stoat-node relay: \(error)")
    return ExitCode.failure
  }
}

/// Lets the process outlive its controller, and raises its limit of open files.
func prepareDaemon() {
  signal(SIGPIPE, SIG_IGN)
  signal(SIGHUP, SIG_IGN)
  // Two descriptors a connection and one a link: take as many as the system allows without root.
  var limit = rlimit()
  guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return }
  limit.rlim_cur = limit.rlim_max
  setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
}
