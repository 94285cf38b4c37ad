/// A command for the file system of `stoat-node disk`, sent as one line.
///
/// The answer is one line: a `DiskStatus` taken after the command, or `error` and a message.
///
/// To try it by hand:
///
///     stoat-node disk --directory data --control disk.sock &
///     echo power-loss | socat - UNIX-CONNECT:disk.sock
///
/// Freeze several nodes before killing any, so that they lose power together. After SIGKILL,
/// `fusermount3 -u -z data` removes the stale mount.
package enum DiskCommand: Hashable, Sendable {
  /// The requests that fail with EIO.
  package struct ErrorScope: OptionSet, Hashable, Sendable {
    /// Reads of file content.
    package static let reads = ErrorScope(rawValue: 1)
    /// Writes and all other changes to files and directories.
    package static let changes = ErrorScope(rawValue: 2)
    /// Syncs and synchronous writes.
    package static let syncs = ErrorScope(rawValue: 4)
    /// Every change and every sync.
    package static let writes: ErrorScope = [.changes, .syncs]

    fileprivate static let names: [(name: String, scope: ErrorScope)] = [
      ("reads", .reads), ("changes", .changes), ("syncs", .syncs),
    ]

    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }
  }

  /// A fault that stays in force until it is cleared.
  package enum Fault: String, CaseIterable, Sendable {
    case freeze, slow, full, error
  }

  /// Block every change and every sync until the power loss.
  case freeze
  /// Drop all unsynced data, or with a seed a random part of it. Ends a freeze.
  case powerLoss(tearSeed: UInt64?)
  /// Delay every sync and every write.
  case slow(sync: Duration, write: Duration)
  /// Fail with ENOSPC whatever needs more space.
  case full
  /// Fail requests with EIO.
  case error(ErrorScope)
  /// End one fault, or all of them.
  case clear(Fault?)
  /// Make everything durable, as sync(1) does.
  case sync
  /// Change nothing.
  case status
  /// Unmount and exit.
  case shutdown

  /// The longest line that the file system reads, in bytes.
  package static let longestLine = 256

  /// The command as a line, without the newline.
  package var line: String {
    switch self {
    case .freeze: "freeze"
    case .powerLoss(let seed): seed.map { "power-loss \($0)" } ?? "power-loss"
    case .slow(let sync, let write):
      "slow \(Self.microseconds(sync)) \(Self.microseconds(write))"
    case .full: "full"
    case .error(let scope):
      "error" + ErrorScope.names.filter { scope.contains($0.scope) }.map { " \($0.name)" }.joined()
    case .clear(let fault): fault.map { "clear \($0.rawValue)" } ?? "clear"
    case .sync: "sync"
    case .status: "status"
    case .shutdown: "shutdown"
    }
  }

  /// The valid lines, for an error message.
  package static let forms =
    "freeze, power-loss [SEED], slow SYNC-MICROSECONDS WRITE-MICROSECONDS, full, "
    + "error reads|changes|syncs..., clear [freeze|slow|full|error], sync, status, shutdown"

  /// Parses a line; nil if it is not a command.
  package init?(line: String) {
    let words = line.split(separator: " ").map { String($0) }
    switch (words.first, words.count) {
    case ("freeze", 1): self = .freeze
    case ("power-loss", 1): self = .powerLoss(tearSeed: nil)
    case ("power-loss", 2):
      guard let seed = UInt64(words[1]) else { return nil }
      self = .powerLoss(tearSeed: seed)
    case ("slow", 3):
      guard let sync = UInt64(words[1]), let write = UInt64(words[2]),
        max(sync, write) <= Self.longestDelayMicroseconds
      else { return nil }
      self = .slow(sync: .microseconds(sync), write: .microseconds(write))
    case ("full", 1): self = .full
    case ("error", 2...):
      let named = ErrorScope.names.filter { words.contains($0.name) }
      guard named.count == words.count - 1 else { return nil }
      self = .error(ErrorScope(named.map(\.scope)))
    case ("clear", 1): self = .clear(nil)
    case ("clear", 2):
      guard let fault = Fault(rawValue: words[1]) else { return nil }
      self = .clear(fault)
    case ("sync", 1): self = .sync
    case ("status", 1): self = .status
    case ("shutdown", 1): self = .shutdown
    default: return nil
    }
  }

  private static let longestDelayMicroseconds: UInt64 = 86_400_000_000

  private static func microseconds(_ duration: Duration) -> Int64 {
    duration.components.seconds * 1_000_000 + duration.components.attoseconds / 1_000_000_000_000
  }
}
