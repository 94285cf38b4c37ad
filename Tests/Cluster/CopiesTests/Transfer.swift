import Copies
import Environment
import Glibc
import Hosts

/// Both ends of a copy in this process, on a socket pair.
enum Transfer {
  /// `progress` also gets the sender's descriptor, to break the connection with.
  static func run(
    _ files: FileSet, to directory: String,
    progress: @escaping @Sendable (_ sent: Int, _ descriptor: Int32) -> Void = { _, _ in }
  ) async throws -> CopyAnswer {
    var ends: [Int32] = [-1, -1]
    let type = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
    guard socketpair(AF_UNIX, type, 0, &ends) == 0 else {
      throw SystemFailure(.failed, "socketpair: \(systemMessage())")
    }
    let (near, far) = (ends[0], ends[1])
    async let served: Void = onOwnThread {
      _ = CopyReceiver(input: far, output: far).serve()
      close(far)
    }
    let result: Result<CopyAnswer, any Error> = await onOwnThread {
      defer { close(near) }
      return Result {
        try CopySender(descriptor: near).send(files, to: directory) { progress($0, near) }
      }
    }
    await served
    return try result.get()
  }
}
