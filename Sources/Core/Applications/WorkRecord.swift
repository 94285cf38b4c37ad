package import CanonicalJSON
package import Environment

/// The IDs that `--promised-id` and `--completed-id` have picked from the output of the commands.
package struct WorkRecord: Hashable, Sendable, JSONRecord {
  /// An ID or the name of a fault. It is stored as its time in nanoseconds, a space and the name.
  package struct Entry: Hashable, Sendable {
    package let name: String
    package let at: Instant

    package init(_ name: String, at: Instant) {
      self.name = name
      self.at = at
    }

    static let codec = JSONCodec<Self> {
      .string("\($0.at.nanoseconds) \($0.name)")
    } read: { reader in
      guard let (before, name) = try reader.string().cut(atFirst: " "), let time = Int64(before),
        time >= 0
      else { throw reader.mismatch(expected: "a time in nanoseconds, a space and a name") }
      return Self(name, at: Instant(nanoseconds: time))
    }
  }

  /// What one command has printed.
  package struct Source: Hashable, Sendable, JSONRecord {
    /// The name of its file in apps/, such as `2` or `check-1`.
    package let log: String
    package var promised: [Entry] = []
    /// By pattern.
    package var completed: [[String]]
    /// A few of its lines, for a pattern that matches none.
    package var samples: [String] = []
    /// Whether it, or the load that drives it, ended by itself.
    package var hasEnded = false

    package init(log: String, completed: [[String]]) {
      self.log = log
      self.completed = completed
    }

    var isCheck: Bool { log.hasBytePrefix("check-") }
    /// Findings about other commands count for the first program.
    var program: Int { Int(log).map { max(1, $0) - 1 } ?? 0 }
    var name: String { Int(log) == nil ? log : "program \(log)" }

    package static let codec = JSONCodec<Self>.object { field in
      var source = try Self(
        log: field("log", \.log, .string),
        completed: field("completed", \.completed, .list(.list(.string))))
      source.promised = try field("promised", \.promised, .list(Entry.codec))
      source.samples = try field("samples", \.samples, .list(.string))
      source.hasEnded = try field("ended", \.hasEnded, .bool)
      return source
    }
  }

  package var sources: [Source] = []
  /// When each fault began.
  package var faults: [Entry] = []
  /// When the last fault was over.
  package var lastFault: Instant?
  /// What a running command promises later need not be completed. Nil if the run ended early.
  package var loadEnd: Instant?
  /// Whether the programs were stopped while they still had work.
  package var isCutShort = false

  package init() {}

  package static let codec = JSONCodec<Self>.object { field in
    let instant = JSONCodec.optional(ApplicationRecord.instant)
    var work = Self()
    work.sources = try field("sources", \.sources, .list(.record))
    work.faults = try field("faults", \.faults, .list(Entry.codec))
    work.lastFault = try field("last_fault_ns", \.lastFault, instant)
    work.loadEnd = try field("load_end_ns", \.loadEnd, instant)
    work.isCutShort = try field("cut_short", \.isCutShort, .bool)
    return work
  }
}
