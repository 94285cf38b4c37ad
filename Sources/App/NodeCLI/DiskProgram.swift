import Environment
import FaultyDisk
import Glibc
import Sockets

/// Serves the fault-injecting file system until it is stopped; returns the exit code.
func runDisk(_ options: Invocation.Disk) -> Int32 {
  prepareDaemon()
  do throws(SystemFailure) {
    let server = try DiskServer(
      directory: options.directory, controlPath: options.controlPath,
      stopDescriptor: try StopSignals.descriptor(), log: { report("disk: \($0)") })
    report("disk: process \(getpid()) is mounted over \(options.directory)")
    try server.run(lifetime: .seconds(options.lifetimeSeconds))
    report("disk: unmounted")
    return ExitCode.success
  } catch {
    report("stoat-node disk: \(error)")
    return ExitCode.failure
  }
}

/// Tests whether the file system can be mounted over `directory`; returns the exit code.
func checkDisk(_ directory: String) -> Int32 {
  do {
    try DiskServer.check(directory)
    return ExitCode.success
  } catch {
    report("stoat-node disk: \(error)")
    return ExitCode.failure
  }
}
