package import Environment
import Harness

/// The end-to-end check: every promised ID is completed once, and promises go on after the faults.
package struct WorkAudit: Sendable {
  /// A promise that was not kept.
  package struct Loss: Sendable {
    package let id: String
    package let command: String
    /// Nil if a check printed it.
    package let at: Instant?
    /// The faults around that time, in words.
    package let faults: String
  }

  private(set) var findings: [ApplicationFinding] = []
  package private(set) var lost: [Loss] = []
  /// How many IDs had to be completed.
  let promised: Int
  /// Whether the IDs show what became of the work.
  private(set) var isConclusive = false
  private let work: WorkRecord

  /// `deadline` is the time that a command gets after the last fault.
  init(_ work: WorkRecord, options: ApplicationOptions, deadline: Duration) {
    self.work = work
    let due = work.due
    promised = due.count
    let completions = options.completedPatterns.indices.map { work.counts(ofPattern: $0) }
    let promises = work.promiseCounts
    if let doubt = mismatch(of: due.map(\.entry.name), completions, options) {
      findings.add(.unknownCompletion, of: 0, doubt)
      return
    }
    for (entry, source) in due where completions.contains(where: { $0[entry.name] == nil }) {
      let pattern = completions.firstIndex { $0[entry.name] == nil } ?? 0
      let match = completions.count > 1 ? " for \(options.completedPatterns[pattern])" : ""
      addLoss(of: entry, by: source, remark: match)
    }
    let gap = options.completedPatterns.indices.lazy.compactMap { work.gap(inPattern: $0) }.first
    if let gap { findings.add(.unknownCompletion, of: 0, gap) }
    isConclusive = gap == nil && (!work.isCutShort || lost.isEmpty)
    for id in Set(completions.flatMap(\.keys)).sorted() {
      let count = completions.map { $0[id] ?? 0 }.max() ?? 0
      guard count > promises[id] ?? 1 else { continue }
      findings.add(.completedTwice, of: 0, messageID: id, "\(id) was completed \(count) times")
    }
    for (entry, source) in due where promises[entry.name, default: 0] > 1 {
      findings.add(
        .promisedTwice, of: source.program, messageID: entry.name,
        "\(source.name) promised \(entry.name) again, so one completion may hide a loss")
    }
    for source in work.silentSources { addSilence(of: source, deadline: deadline) }
  }

  /// Why the patterns cannot be compared; nil if they can.
  private func mismatch(
    of due: [String], _ completions: [[String: Int]], _ options: ApplicationOptions
  )
    -> String?
  {
    let samples = work.sources.filter { !$0.samples.isEmpty }.map { source in
      "apps/\(source.log).log has " + source.samples.map { "\"\($0)\"" }.joined(separator: ", ")
    }
    let lines = samples.isEmpty ? "the commands printed nothing" : samples.joined(separator: "; ")
    guard work.loadEnd != nil else { return "the run ended before the programs had finished" }
    guard let first = due.first else {
      return "the pattern \(options.promisedPattern ?? "") matched no line; \(lines)"
    }
    for (pattern, counts) in zip(options.completedPatterns, completions) {
      guard let other = counts.keys.min() else {
        return "the pattern \(pattern) matched no line; \(lines)"
      }
      if due.allSatisfy({ counts[$0] == nil }) {
        return "the patterns have no ID in common: one picks \"\(first)\", and \(pattern) picks "
          + "\"\(other)\""
      }
    }
    return nil
  }

  private mutating func addLoss(
    of entry: WorkRecord.Entry, by source: WorkRecord.Source, remark: String
  ) {
    let around = [
      work.faults.last { $0.at <= entry.at }.map { "after \($0.name) at \($0.at.inSeconds)" },
      work.faults.first { $0.at > entry.at }.map { "before \($0.name) at \($0.at.inSeconds)" },
    ]
    let faults = source.isCheck ? "" : around.compactMap(\.self).joined(separator: " and ")
    let time = source.isCheck ? nil : entry.at
    lost.append(Loss(id: entry.name, command: source.name, at: time, faults: faults))
    let text =
      "\(entry.name), promised by \(source.name)\(time.map { " at " + $0.inSeconds } ?? "")"
      + (faults.isEmpty ? "" : ", " + faults) + ", has no completion" + remark
    if work.isCutShort {
      findings.add(
        .unknownCompletion, of: source.program,
        "the ID " + text + ", but the programs still had a backlog")
    } else {
      findings.add(.neverCompleted, of: source.program, messageID: entry.name, text)
    }
  }

  private mutating func addSilence(of source: WorkRecord.Source, deadline: Duration) {
    guard let last = source.promised.last?.at, let end = work.loadEnd, let fault = work.lastFault
    else { return }
    let next = work.faults.first { $0.at > last }.map {
      ", before \($0.name) at \($0.at.inSeconds)"
    }
    let isCertain = !source.hasEnded && end - fault >= deadline
    findings.add(
      isCertain ? .stoppedPromising : .unknownCompletion, of: source.program,
      "\(source.name) made its last promise at \(last.inSeconds)\(next ?? ""), and none after the "
        + "last fault")
  }
}

extension WorkRecord {
  /// The first promise of each ID that must be completed.
  fileprivate var due: [(entry: Entry, source: Source)] {
    var seen: Set<String> = []
    return sources.flatMap { source in source.promised.map { (entry: $0, source: source) } }
      .filter { $0.source.isCheck || $0.entry.at <= loadEnd ?? $0.entry.at }
      .sorted { $0.entry.at < $1.entry.at }.filter { seen.insert($0.entry.name).inserted }
  }

  /// A generator or a check may report the promises of the programs again.
  fileprivate var promiseCounts: [String: Int] {
    sources.grouped(by: { Int($0.log) == nil ? $0.log : "" }).reduce(into: [:]) { counts, alike in
      counts.merge(Self.tally(alike.flatMap(\.promised).map(\.name)), uniquingKeysWith: max)
    }
  }

  fileprivate func completions(ofPattern pattern: Int, byChecks: Bool) -> [String: Int] {
    Self.tally(
      sources.filter { $0.isCheck == byChecks }
        .flatMap { $0.completed.dropFirst(pattern).first ?? [] })
  }

  /// If a check prints completions, a log line alone is none. It can still show a repetition.
  fileprivate func counts(ofPattern pattern: Int) -> [String: Int] {
    let logged = completions(ofPattern: pattern, byChecks: false)
    let stored = completions(ofPattern: pattern, byChecks: true)
    if stored.isEmpty { return logged }
    return stored.merging(logged.filter { stored[$0.key] != nil }, uniquingKeysWith: max)
  }

  /// A fault can complete work whose promise it has prevented, but not a quarter of all work.
  fileprivate func gap(inPattern pattern: Int) -> String? {
    let (logged, promises) = (completions(ofPattern: pattern, byChecks: false), promiseCounts)
    let others = logged.keys.filter { promises[$0] == nil }
    guard others.count * 4 > logged.count, let example = others.min() else { return nil }
    return "\(others.count) of \(logged.count) completed IDs, such as \(example), were never "
      + "promised, so --promised-id misses some of the work"
  }

  private static func tally(_ ids: [String]) -> [String: Int] {
    ids.reduce(into: [:]) { $0[$1, default: 0] += 1 }
  }

  /// The running commands that have made promises, but none since the last fault.
  package var silentSources: [Source] {
    guard let lastFault else { return [] }
    return sources.filter { !$0.isCheck && $0.promised.last.map { $0.at <= lastFault } == true }
  }

  /// How many promises are open; nil unless the running commands print both kinds of ID.
  package var unfinished: Int? {
    let completions = (sources.first?.completed.indices ?? 0..<0).map(counts(ofPattern:))
    let due = due
    if due.isEmpty || completions.contains(where: \.isEmpty) { return nil }
    return due.count { promise in completions.contains { $0[promise.entry.name] == nil } }
  }
}
