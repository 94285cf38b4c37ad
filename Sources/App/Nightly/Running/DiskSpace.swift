import Glibc

/// The free space of a night's file system, and a reserve for its last files.
enum DiskSpace {
  /// No run starts with less. RabbitMQ blocks publishers below 50 MB.
  static let minimum = 100 << 20
  /// Why a night stops.
  static let fullDisk = "the disk is full; free at least \(minimum >> 20) MiB"
  private static let reserveBytes = 4 << 20

  /// Sets space aside for the status and the summary. A night can run without it.
  static func reserve(in directory: String) {
    let descriptor = open(reserveFile(in: directory), O_WRONLY | O_CREAT | O_CLOEXEC, 0o644)
    guard descriptor >= 0 else { return }
    _ = posix_fallocate(descriptor, 0, off_t(reserveBytes))
    close(descriptor)
  }

  static func release(in directory: String) { unlink(reserveFile(in: directory)) }

  private static func reserveFile(in directory: String) -> String { directory + "/.reserve" }
}
