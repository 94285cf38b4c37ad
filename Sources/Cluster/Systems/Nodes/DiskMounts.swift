import Configurations
package import Environment
package import Hosts

/// The mounts of the fault-injecting file system on a host, as its kernel lists them.
package enum DiskMounts {
  private static let fileSystemType = "fuse.stoat"
  private static let timeout = Duration.seconds(20)
  /// libfuse looks for fusermount3 in PATH.
  static let environment = ["PATH": "/usr/local/bin:/usr/bin:/bin"]

  /// Mounts and unmounts a temporary directory below `directory` with the `stoat-node` at
  /// `program`. Throws `unavailable`, with what to install, if that fails.
  package static func checkUsable(
    on host: any Host, program: String, directory: String
  ) async throws(SystemFailure) {
    let script = """
      trial=$(mktemp -d "$2/fuse-check-XXXXXX") || exit
      "$1" disk --check "$trial"; status=$?
      rmdir "$trial"; exit $status
      """
    let result = try await run(script, [program, directory], on: host)
    if result.succeeded { return }
    throw SystemFailure(
      .unavailable,
      "FUSE is not usable\(host.onName) (\(reason(of: result))). power-loss, slow-disk, disk-full "
        + "and disk-error need it: install fuse3 and make /dev/fuse readable and writable; a "
        + "container needs --device /dev/fuse --cap-add SYS_ADMIN")
  }

  /// The mount points below a directory, including those whose daemon is gone.
  package static func mountPoints(
    under directory: String, on host: any Host
  ) async throws(SystemFailure) -> [String] {
    guard let resolved = try await host.files(at: [directory]).first ?? nil else { return [] }
    let table = try await host.text(of: "/proc/mounts") ?? ""
    let prefix = Array("\(resolved.path)/".utf8)
    return mountPoints(in: table).filter { $0.utf8.starts(with: prefix) }
  }

  /// Unmounts `path`, whether or not its daemon runs, and returns whether it was mounted. Other
  /// file systems are never unmounted.
  package static func unmount(
    _ path: String, on host: any Host
  ) async throws(SystemFailure) -> Bool {
    guard let point = try await mountPoint(at: path, on: host) else { return false }
    let script = #"fusermount3 -u -z "$1" || umount -l "$1""#
    let result = try await run(script, [point], on: host)
    guard try await mountPoint(at: path, on: host) == nil else {
      throw SystemFailure(
        .failed, "cannot unmount it (\(reason(of: result))); use fusermount3 -u -z")
    }
    return true
  }

  /// The mount points of this file system in the text of /proc/mounts.
  static func mountPoints(in table: String) -> [String] {
    table.utf8.split(separator: UInt8(ascii: "\n")).compactMap { line in
      let fields = line.split(separator: UInt8(ascii: " "))
      guard fields.count > 2, fields[2].elementsEqual(fileSystemType.utf8) else { return nil }
      // The kernel writes white space and backslashes as a backslash and three octal digits.
      return String(unescaping: Array(fields[1]), mark: "\\", digits: 3, radix: 8)
    }
  }

  /// Only the parent is resolved, because a mount without its daemon fails every system call.
  private static func mountPoint(
    at path: String, on host: any Host
  ) async throws(SystemFailure) -> String? {
    guard let slash = path.lastIndex(of: "/"),
      let parent = try await host.files(at: [String(path[..<slash])]).first ?? nil
    else { return nil }
    let resolved = parent.path + String(path[slash...])
    return try await mountPoints(under: parent.path, on: host).first { $0 == resolved }
  }

  private static func run(
    _ script: String, _ arguments: [String], on host: any Host
  ) async throws(SystemFailure) -> CommandResult {
    let command = Command(
      "/bin/sh", ["-c", script, "sh"] + arguments, environment: environment, workingDirectory: "/")
    return try await host.run(command, timeout: timeout)
  }

  private static func reason(of result: CommandResult) -> String {
    let lines = result.errors.split(separator: "\n")
    return lines.isEmpty ? result.ending.description : lines.joined(separator: "; ")
  }
}
