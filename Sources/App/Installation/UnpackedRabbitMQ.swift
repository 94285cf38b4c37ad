import Program
import Environment
import Glibc
import Hosts

/// The RabbitMQs that `stoat rabbitmq install` has put into the user's cache.
///
/// Each has a directory `rabbitmq-VERSION` with `home` (the generic-unix layout), `erlang`,
/// `source` (absent for Debian) and `packages`. An installation is complete once it has `packages`.
package enum UnpackedRabbitMQ {
  private static let prefix = "rabbitmq-"

  /// The directory that holds them.
  package static var cache: String {
    func variable(_ name: String) -> String? {
      getenv(name).map { String(cString: $0) }.flatMap { $0.isEmpty ? nil : $0 }
    }
    let base = variable("XDG_CACHE_HOME") ?? (variable("HOME") ?? "") + "/.cache"
    return Paths.absolute(base + "/stoat")
  }

  /// The complete versions, oldest first.
  package static var versions: [String] { names(having: "packages") }

  /// The versions whose installation is in progress or was killed.
  package static var incompleteVersions: [String] {
    let complete = versions
    return names(having: "source").filter { !complete.contains($0) }
  }

  /// Whether a version, or any version of a series such as 3.13, is installed.
  package static func has(_ version: String) -> Bool {
    RabbitMQRelease.match(version, among: versions) != nil
  }

  /// The home directory of a version, or of the newest in a series; throws if it is not there.
  package static func home(_ version: String) throws -> String {
    let versions = Self.versions
    if let found = RabbitMQRelease.match(version, among: versions) {
      try checkNotMoved(found)
      return directory(of: found) + "/home"
    }
    let others = versions.isEmpty ? "none" : versions.joined(separator: ", ")
    let advice =
      (try? RabbitMQRelease.resolve(version, from: nil)) == nil
      ? "stoat rabbitmq list shows the versions that can be installed"
      : "run stoat rabbitmq install \(version)"
    throw CommandFailure(
      ExitStatus.unavailable,
      "RabbitMQ \(version) is not installed (available: \(others)): \(advice)")
  }

  /// The programs from Debian's packages load their libraries from the directory in `place`.
  static func checkNotMoved(_ version: String) throws {
    let directory = directory(of: version)
    guard let place = LocalHost().readText(directory + "/place")?.textLines.first,
      !Paths.isFile(place + "/packages")
    else { return }
    throw CommandFailure(
      ExitStatus.unavailable,
      "RabbitMQ \(version) was moved from \(place), and runs only there: remove \(directory), "
        + "and run stoat rabbitmq install \(version)")
  }

  package static func source(of version: String) -> InstallSource {
    let name = LocalHost().readText(directory(of: version) + "/source")?.textLines.first
    return name.flatMap { InstallSource(rawValue: $0) } ?? .debian
  }

  /// The lines `NAME VERSION` that say what a complete installation was made from.
  static func packages(of version: String) -> [String] {
    LocalHost().readText(directory(of: version) + "/packages")?.textLines ?? []
  }

  static func directory(of version: String) -> String { "\(cache)/\(prefix)\(version)" }

  /// Makes a series prefer this build to the other unreleased builds with its numbers.
  static func markInstalledLast(_ version: String) {
    utimes(directory(of: version) + "/packages", nil)
  }

  private static func names(having file: String) -> [String] {
    let names = (Paths.readableEntries(of: cache) ?? []).compactMap {
      $0.removingBytePrefix(prefix)
    }
    .filter { Paths.isFile("\(directory(of: $0))/\(file)") }
    return RabbitMQRelease.sorted(names) { name in
      var status = stat()
      stat("\(directory(of: name))/\(file)", &status)
      return status.st_mtim.tv_sec * 1_000_000 + status.st_mtim.tv_nsec / 1000
    }
  }
}
