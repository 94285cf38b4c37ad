import Program
import Environment
import Glibc
import Hosts

/// The version that is installed after a request.
package struct InstallOutcome: Sendable {
  /// What `--rabbitmq` takes.
  package let version: String
  /// False if it was installed before.
  package let isNew: Bool
}

/// The directory of an installation that is being made; `UnpackedRabbitMQ` describes its layout.
struct InstallDirectory {
  let path: String

  /// Creates the directory and marks it as incomplete.
  init(creating path: String, source: InstallSource) throws {
    self.path = path
    try Self.checkVacant(path)
    try LocalHost().makeDirectory(path)
    try LocalHost().write(source.rawValue + "\n", to: path + "/source")
  }

  var home: String { path + "/home" }

  func link(_ name: String, to target: String) throws {
    guard symlink(target, "\(path)/\(name)") == 0 else {
      let reason = systemMessage()
      throw SystemFailure(.failed, "could not create \(path)/\(name): \(reason)")
    }
  }

  /// Marks the installation as complete, in one atomic step.
  func complete(packages: [String]) throws {
    try LocalHost().write(packages.map { $0 + "\n" }.joined(), to: path + "/packages.new")
    try Self.move(path + "/packages.new", to: path + "/packages")
  }

  static func move(_ path: String, to target: String) throws {
    guard rename(path, target) == 0 else {
      let reason = systemMessage()
      throw SystemFailure(.failed, "could not move \(path) to \(target): \(reason)")
    }
  }

  /// Throws if `path` holds files, which are then not Stoat's to remove.
  static func checkVacant(_ path: String) throws {
    guard Paths.isFile(path) || !LocalHost().directoryEntries(path).isEmpty else { return }
    throw CommandFailure(
      ExitStatus.unavailable, "\(path) exists but is not a complete installation: remove it")
  }
}

extension CommandFailure {
  /// A version is installed, but not in the way that was asked for.
  static func conflict(with version: String, _ difference: String) -> CommandFailure {
    CommandFailure.usage(
      "RabbitMQ \(version) is already installed \(difference). To replace it, remove "
        + "\(UnpackedRabbitMQ.directory(of: version)) first.")
  }
}
