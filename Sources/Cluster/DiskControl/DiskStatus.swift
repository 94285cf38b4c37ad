/// The faults in force on a disk and its counters. The answer to every `DiskCommand`.
package struct DiskStatus: Hashable, Sendable {
  /// The faults in force, in the order of `DiskCommand.Fault.allCases`.
  package var faults: [DiskCommand.Fault] = []
  /// Successful writes since the mount.
  package var writes = 0
  /// The bytes of those writes.
  package var writtenBytes = 0
  /// Successful syncs and synchronous writes since the mount.
  package var syncs = 0
  /// Requests that a slow disk has delayed since the mount, counted when the delay begins.
  package var delayed = 0
  /// Requests that failed with ENOSPC because of a full disk since the mount.
  package var noSpaceErrors = 0
  /// Requests that failed with an injected EIO since the mount.
  package var ioErrors = 0
  /// Requests that are waiting now, for a delay or a freeze to end.
  package var waiting = 0
  /// Files that have unsynced changes now.
  package var unsyncedFiles = 0
  /// How often a file was made durable without a sync, to bound the undo log.
  package var writebacks = 0
  /// Power losses since the mount.
  package var powerLosses = 0
  /// Files that the last power loss changed.
  package var droppedFiles = 0
  /// Bytes that the last power loss removed or restored.
  package var droppedBytes = 0

  private static var counters: [(name: String, path: WritableKeyPath<DiskStatus, Int>)] {
    [
      ("writes", \.writes), ("written-bytes", \.writtenBytes), ("syncs", \.syncs),
      ("delayed", \.delayed), ("no-space-errors", \.noSpaceErrors), ("io-errors", \.ioErrors),
      ("waiting", \.waiting), ("unsynced-files", \.unsyncedFiles), ("writebacks", \.writebacks),
      ("power-losses", \.powerLosses), ("dropped-files", \.droppedFiles),
      ("dropped-bytes", \.droppedBytes),
    ]
  }

  /// The status of a disk that was just mounted.
  package init() {}

  /// The status as a line, without the newline.
  package var line: String {
    let names = faults.map(\.rawValue).joined(separator: ",")
    let counts = Self.counters.map { "\($0.name)=\(self[keyPath: $0.path])" }
    return "ok faults=\(names) \(counts.joined(separator: " "))"
  }

  /// Parses an answer, with or without its newline; nil if it is an error or incomplete.
  package init?(line: String) {
    let words = line.split { $0 == " " || $0 == "\n" }
    func value(_ name: String) -> Substring? {
      words.first { $0.hasPrefix("\(name)=") }?.dropFirst(name.count + 1)
    }
    guard words.first == "ok", let names = value("faults") else { return nil }
    for name in names.split(separator: ",") {
      guard let fault = DiskCommand.Fault(rawValue: String(name)) else { return nil }
      faults.append(fault)
    }
    for counter in Self.counters {
      guard let count = value(counter.name).flatMap({ Int($0) }) else { return nil }
      self[keyPath: counter.path] = count
    }
  }
}
