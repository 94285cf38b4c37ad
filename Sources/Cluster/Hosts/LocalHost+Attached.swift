package import Environment
import Glibc

extension LocalHost {
  /// Starts a program whose standard input and output are one socket, in a session of its own, and
  /// returns the socket's other end, which the caller closes. What it writes to its standard error
  /// is appended to the file `errors`.
  package func attach(
    _ executable: String, _ arguments: [String], environment: [String: String],
    errors: String = "/dev/null"
  ) throws(SystemFailure) -> (process: ProcessIdentity, descriptor: Int32) {
    var ends: [Int32] = [-1, -1]
    let kind = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
    guard socketpair(AF_UNIX, kind, 0, &ends) == 0 else {
      throw SystemFailure(.failed, "could not create a socket pair: \(systemMessage())")
    }
    defer { close(ends[1]) }
    do throws(SystemFailure) {
      let log = try openDescriptor(errors, O_WRONLY | O_CREAT | O_APPEND)
      defer { close(log) }
      let pid = try SpawnRequest(
        executable: executable, arguments: arguments, environment: environment,
        workingDirectory: nil, group: .ownSession, standardDescriptors: (ends[1], ends[1], log)
      ).spawn()
      return (try started(executable, pid), ends[0])
    } catch {
      close(ends[0])
      throw error
    }
  }
}
