import Glibc

/// What a test needs beyond a moment of computation.
package enum TestNeed: Sendable {
  /// Computes for about a second or more in a debug build.
  case time
  /// Child processes, sockets or real time.
  case processes
  /// RabbitMQ nodes.
  case rabbitMQ
  /// The objects of the release build.
  case releaseBuild
  /// Namespaces, mounts, chroot or packet filters.
  case root
  case fuse
  case chromium

  /// Why a test with this need cannot run; nil if it can.
  var obstacle: String? {
    let advice = "select it with --filter, or run make test-all"
    switch self {
    case .time: return Self.isFiltered ? nil : "slow in a debug build; \(advice)"
    case .processes: return Self.isFiltered ? nil : "starts processes or waits; \(advice)"
    case .rabbitMQ: return Self.isFiltered ? nil : "starts RabbitMQ; \(advice)"
    case .releaseBuild:
      #if DEBUG
        return "needs the release build; run make test-all"
      #else
        return nil
      #endif
    case .root: return Self.isPrivileged ? nil : "needs root, with CAP_SYS_ADMIN and CAP_NET_ADMIN"
    case .fuse: return Self.canMountFUSE ? nil : "needs /dev/fuse, and fusermount3 or root"
    case .chromium: return Self.hasProgram("chromium") ? nil : "needs chromium, other than a snap"
    }
  }

  /// `swift test` passes its arguments on to the tests.
  private static let isFiltered = CommandLine.arguments.contains { $0.hasPrefix("--filter") }

  private static let capNetAdmin = 12
  private static let capSysAdmin = 21

  /// Root in an ordinary container lacks both capabilities.
  private static let isPrivileged =
    geteuid() == 0 && isAvailable(capability: capNetAdmin) && isAvailable(capability: capSysAdmin)

  private static let canMountFUSE: Bool = {
    let device = open("/dev/fuse", O_RDWR | O_CLOEXEC)
    guard device >= 0 else { return false }
    close(device)
    return isAvailable(capability: capSysAdmin) && (geteuid() == 0 || hasProgram("fusermount3"))
  }()

  /// Whether root, or a setuid program such as fusermount3, would have the capability.
  private static func isAvailable(capability: Int) -> Bool {
    guard let file = fopen("/proc/self/status", "re") else { return false }
    defer { fclose(file) }
    var bytes = [UInt8](repeating: 0, count: 1 << 16)
    let count = fread(&bytes, 1, bytes.count, file)
    let words = String(decoding: bytes[..<count], as: UTF8.self)
      .split(whereSeparator: \.isWhitespace)
    let mask = words.drop { $0 != "CapBnd:" }.dropFirst().first.flatMap { UInt64($0, radix: 16) }
    return (mask ?? 0) & (1 << capability) != 0
  }

  private static func hasProgram(_ name: String) -> Bool {
    ["/usr/local/bin", "/usr/bin", "/bin"].contains { access("\($0)/\(name)", X_OK) == 0 }
  }
}
