import Glibc

/// What a host reports about its disk and its network paths.
package struct HostProbe: Hashable, Sendable {
  /// With less, a disk counts as full. RabbitMQ blocks publishers below 50 MB.
  package static let minimumFreeBytes = 64 << 20
  /// Long enough for one lost SYN.
  private static let timeout = Duration.milliseconds(2_500)

  /// Nil if the file system does not say.
  package var freeBytes: Int?
  /// The addresses at which a listener accepted a connection.
  package var reached: [String]
  /// How many of its agent's daemons someone else has killed so far.
  package var foreignKills: Int

  package init(freeBytes: Int?, reached: [String], foreignKills: Int) {
    self.foreignKills = foreignKills
    self.freeBytes = freeBytes
    self.reached = reached
  }

  /// Probes from this machine.
  package init(directory: String, addresses: [String], port: Int) async {
    foreignKills = ForeignKills.count
    freeBytes = LocalHost().freeBytes(at: directory)
    reached = await withTaskGroup(of: String?.self) { group in
      for address in addresses {
        group.addTask { await Self.reaches(address, port: port) ? address : nil }
      }
      return await group.reduce(into: []) { if let address = $1 { $0.append(address) } }
    }
  }

  package var isDiskFull: Bool { freeBytes ?? .max < Self.minimumFreeBytes }

  /// A refusal does not count, because a firewall that rejects a connection gives the same error.
  package static func reaches(_ address: String, port: Int) async -> Bool {
    await onOwnThread {
      guard let descriptor = LocalHost().connected(address, port, timeout) else {
        // The listener may have accepted and reset the connection already.
        return errno == ECONNRESET
      }
      close(descriptor)
      return true
    }
  }
}

extension LocalHost {
  /// The bytes that this user can write; nil if the file system does not say.
  package func freeBytes(at path: String) -> Int? {
    var facts = statvfs()
    guard statvfs(path, &facts) == 0, facts.f_blocks > 0 else { return nil }
    if facts.f_files > 0, facts.f_favail == 0 { return 0 }
    let blocks = Int(clamping: facts.f_bavail)
    let (bytes, overflow) = blocks.multipliedReportingOverflow(by: Int(clamping: facts.f_frsize))
    return overflow ? Int.max : bytes
  }
}
