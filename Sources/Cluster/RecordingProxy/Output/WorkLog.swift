import Applications
import Environment
import Harness
import Hosts
import Locks
import Patterns

/// Picks the IDs of promised and completed work from the output of the commands.
final class WorkLog: Sendable {
  private struct State {
    var record = WorkRecord()
    /// By log: the beginning of its next line.
    var partial: [String: [UInt8]] = [:]
  }

  /// A longer line is cut into pieces.
  private static let longestLine = 1 << 24
  private static let sampleCount = 3

  private let promised: RegularExpression
  private let completed: [RegularExpression]
  private let directory: String
  private let clock: MonotonicClock
  private let state = Lock(State())
  private let terminals = Lock<[String: TerminalLog]>([:])

  /// Nil without patterns.
  init?(_ options: ApplicationOptions, directory: String, clock: MonotonicClock) {
    guard let text = options.promisedPattern, let promised = try? RegularExpression(text) else {
      return nil
    }
    self.promised = promised
    completed = options.completedPatterns.compactMap { try? RegularExpression($0) }
    self.directory = directory
    self.clock = clock
  }

  var record: WorkRecord {
    drain()
    return state.withLock { $0.record }
  }

  func change(_ body: (inout WorkRecord) -> Void) { state.withLock { body(&$0.record) } }

  func drain() { for terminal in terminals.withLock({ Array($0.values) }) { terminal.drain() } }

  /// The path to which a running command writes. Its output also reaches its file in apps/.
  func terminal(for log: String) throws -> String {
    if let known = terminals.withLock({ $0[log] }) {
      known.drain()
      endLine(of: log)
      return known.path
    }
    let terminal = try TerminalLog(file: "\(directory)/\(log).log") { [weak self] bytes in
      self?.take(bytes, from: log)
    }
    terminals.withLock { $0[log] = terminal }
    return terminal.path
  }

  /// Reads the file of a command that has ended. A check gets no terminal, which may start a pager.
  func readFile(of log: String) {
    var offset = 0
    while let bytes = LocalHost().read("\(directory)/\(log).log", from: offset, limit: 1 << 20),
      !bytes.isEmpty
    {
      take(bytes, from: log)
      offset += bytes.count
    }
    endLine(of: log)
  }

  func close() {
    for (log, terminal) in terminals.withLock({ exchange(&$0, with: [:]) }) {
      terminal.close()
      endLine(of: log)
    }
  }

  private func endLine(of log: String) { take([UInt8(ascii: "\n")], from: log) }

  private func take(_ bytes: [UInt8], from log: String) {
    func isBreak(_ byte: UInt8) -> Bool { byte == UInt8(ascii: "\n") || byte == UInt8(ascii: "\r") }
    let now = clock.now()
    state.withLock { state in
      state.partial[log, default: []] += bytes
      guard bytes.contains(where: isBreak) || state.partial[log]?.count ?? 0 > Self.longestLine,
        let text = state.partial.removeValue(forKey: log)
      else { return }
      let end = text.lastIndex(where: isBreak) ?? text.count
      state.partial[log] = Array(text[end...])
      let lines = text[..<end].split(whereSeparator: isBreak).map(Self.withoutColours)
      let index = state.record.sources.firstIndex { $0.log == log } ?? state.record.sources.count
      if index == state.record.sources.count {
        state.record.sources.append(.init(log: log, completed: completed.map { _ in [] }))
      }
      add(lines, at: now, to: &state.record.sources[index])
    }
  }

  private func add(_ lines: [[UInt8]], at now: Instant, to source: inout WorkRecord.Source) {
    source.promised += promised.captures(in: lines).map { WorkRecord.Entry($0, at: now) }
    for (index, pattern) in completed.enumerated() {
      source.completed[index] += pattern.captures(in: lines)
    }
    // The first lines are often a banner, so the samples are the latest ones.
    let latest = lines.suffix(Self.sampleCount).map {
      String(decoding: $0.prefix(120), as: UTF8.self)
    }
    source.samples = (source.samples + latest).suffix(Self.sampleCount)
  }

  /// Removes control sequences: escape, `[`, parameters and a letter.
  private static func withoutColours(_ line: ArraySlice<UInt8>) -> [UInt8] {
    let pieces = line.split(separator: 0x1b, omittingEmptySubsequences: false)
    return Array(pieces[0])
      + pieces.dropFirst().flatMap { piece in
        piece.first == UInt8(ascii: "[") ? piece.dropFirst().drop { $0 < 0x40 }.dropFirst() : piece
      }
  }
}

extension WorkRecord {
  func hasSilentCheck(_ log: String) -> Bool {
    !sources.contains { $0.log == log && !$0.samples.isEmpty }
  }

  /// The programs that have printed an ID, and so take part even without a connection.
  var reportingPrograms: [Int] {
    sources.filter { !$0.promised.isEmpty || !$0.completed.allSatisfy(\.isEmpty) }
      .compactMap { Int($0.log).map { $0 - 1 } }
  }
}
