import Broker
import BrokerServer
import Environment
import Sockets

/// Runs one node of the broker until it is told to end; returns the exit code.
func runBroker(_ settings: ServerSettings) -> Int32 {
  prepareDaemon()
  do throws(SystemFailure) {
    let server = try NodeServer(
      settings, stopDescriptor: try StopSignals.descriptor(), log: { report(LogLine.now($0, $1)) })
    try server.run()
    return ExitCode.success
  } catch {
    report(LogLine.now(.error, "node stopped: \(error)"))
    return ExitCode.failure
  }
}
