import Environment

/// What /proc/<pid>/stat says about a process.
struct ProcessStatus: Hashable {
  /// The program's name, at most 15 characters of it.
  var name: String
  /// `R`, `S`, `D`, `T`, `Z` and so on.
  var state: Character
  /// The process that started it, or that adopted it.
  var parent: Int32
  /// Its group, which has the number of the process that leads it.
  var group: Int32
  /// Its session, likewise.
  var session: Int32
  /// How many of its threads are left.
  var threads: Int
  /// Field 22: clock ticks between boot and the process's start.
  var startTicks: UInt64

  /// Whether it has ended and only waits for its parent to notice. While other threads of a killed
  /// process are still on their way out, its sockets are open.
  var isOver: Bool { state == "X" || state == "Z" && threads <= 1 }

  /// Whether it stands still after SIGSTOP, or under a debugger.
  var isStopped: Bool { state == "T" || state == "t" }

  /// Reads the line; nil if it is not one. The name is in parentheses and may contain any of them.
  init?(line: String) {
    guard let parts = line.cut(atFirst: "(")?.after.cut(atLast: ")") else { return nil }
    let fields = parts.after.utf8.split(maxSplits: 20) { $0 <= UInt8(ascii: " ") }
      .map { String(decoding: $0, as: UTF8.self) }
    guard fields.count >= 20, let state = fields[0].first, let parent = Int32(fields[1]),
      let group = Int32(fields[2]), let session = Int32(fields[3]),
      let threads = Int(fields[17]), let ticks = UInt64(fields[19])
    else { return nil }
    name = parts.before
    self.state = state
    self.parent = parent
    self.group = group
    self.session = session
    self.threads = threads
    startTicks = ticks
  }
}
