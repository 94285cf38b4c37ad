package import Agent
import Environment
import Glibc
import Hosts

/// An agent on the controller's own machine, as a process at the other end of a socket.
package enum LocalAgent {
  /// How long an agent may take to end after its channel.
  private static let grace = Duration.seconds(5)

  /// Opens channels to agents that are started from the program `stoat-node` at `program` and keep
  /// their files in `directory`.
  package static func opener(program: String, directory: String) -> AgentOpener {
    { () throws(SystemFailure) -> AgentChannel in
      let host = LocalHost()
      let variables = ["PATH": getenv("PATH").map { String(cString: $0) } ?? "/usr/bin:/bin"]
      let (process, descriptor) = try host.attach(
        program, ["agent", "--directory", directory], environment: variables)
      return AgentChannel(descriptor: descriptor) {
        Glibc.close(descriptor)
        let deadline = ContinuousClock.now + grace
        while host.isAlive(process) {
          if ContinuousClock.now > deadline { host.signal(process, SIGKILL) }
          usleep(1000)
        }
      } reason: {
        host.isAlive(process) ? nil : "process \(process.pid) (\(program)) has ended"
      }
    }
  }
}
