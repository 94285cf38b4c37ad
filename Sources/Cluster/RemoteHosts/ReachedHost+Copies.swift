package import Copies
package import Environment
import Glibc
import Hosts
import SSH

extension ReachedHost {
  private static let maxCopyAttempts = 3

  /// The directory that holds the host's copies of RabbitMQ.
  package var copiesDirectory: String { "\(directory)/rabbitmq-copies" }

  /// The names of its complete copies.
  package func copies() async throws(SystemFailure) -> [String] {
    let names = try await host.files(at: [copiesDirectory])[0]?.names ?? []
    return names.filter { !$0.hasPrefix(".") }
  }

  /// Removes all copies, and returns the names of the complete ones.
  package func removeCopies() async throws(SystemFailure) -> [String] {
    let names = try await copies()
    try await host.remove(copiesDirectory)
    guard try await host.files(at: [copiesDirectory]) == [nil] else {
      throw SystemFailure(.failed, "host \(host.name): could not remove \(copiesDirectory)")
    }
    return names
  }

  /// Like `CopySender.send`, over the SSH session. After a lost connection, it starts again.
  package func copy(
    _ files: FileSet, to directory: String, progress: @escaping @Sendable (Int) -> Void
  ) async throws(SystemFailure) -> CopyAnswer {
    for _ in 1..<Self.maxCopyAttempts {
      do throws(SystemFailure) {
        return try await transfer(files, to: directory, progress)
      } catch {
        if error.kind == .unavailable || Task.isCancelled { throw error }
        try await reconnect(after: error)
      }
    }
    return try await transfer(files, to: directory, progress)
  }

  /// Any call makes the agent reconnect, and take the host's lock again.
  private func reconnect(after cause: SystemFailure) async throws(SystemFailure) {
    do throws(SystemFailure) {
      _ = try await probe()
    } catch {
      throw SystemFailure(error.kind, "\(cause), and now \(error)")
    }
  }

  private func transfer(
    _ files: FileSet, to directory: String, _ progress: @escaping @Sendable (Int) -> Void
  ) async throws(SystemFailure) -> CopyAnswer {
    let process = try await reach.startProgram("copy")
    defer { process.close() }
    let descriptor = process.descriptor
    let result: Result<CopyAnswer, SystemFailure> = await withTaskCancellationHandler {
      await onOwnThread {
        Result { () throws(SystemFailure) in
          try CopySender(descriptor: descriptor).send(files, to: directory, progress: progress)
        }
      }
    } onCancel: {
      shutdown(descriptor, Int32(SHUT_RDWR))
    }
    return try result.get()
  }
}
