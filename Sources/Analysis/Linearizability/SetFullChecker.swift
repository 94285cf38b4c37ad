import Environment

/// Jepsen's `set-full` checker: each added element is stable, lost or never read.
///
/// Lost and duplicated elements are violations; stale and unexpected ones are only counted. Unlike
/// in Jepsen, adding an element again does not discard what is known about it.
struct SetFullChecker: InvariantChecker, NamesValues {
  typealias Operation = NumberSet.Operation
  private typealias Read = (number: Int, from: Int64, to: Int64, elements: [Int64])

  /// Reads are identified by rank: 0 is the one that was invoked last.
  private struct Timeline {
    let value: Int64
    /// The invocation of its first add, and of the first that did not fail.
    var attempted = Int64.max
    var possible = Int64.max
    /// The first completion of an add, or of a read that contains it, and the number of that call.
    var known = Int64.max
    var knownBy: Int?
    var lastPresent: Int?
    /// The number of reads if all of them contain it.
    var lastAbsent = 0
    /// The last completion of a read that contains it.
    var presentUntil = Int64.min
    var duplicatedIn: Int?
    var isUnexpected = false
  }

  let initial: [Int64]
  let history: GeneralHistory
  var names = ValueNames()

  func operation(_ said: RecordedWords) -> Operation? { NumberSet().operation(said) }

  func unfinished(_ operation: Operation) -> Operation? { NumberSet().unfinished(operation) }

  func check(_ key: KeyHistory<Operation>) -> InvariantResult {
    var reads: [Read] = key.operations.compactMap { read in
      guard case .read(let values) = read.operation, let to = read.to else { return nil }
      return (read.number, read.from, to, values)
    }
    reads.sort { ($0.from, $0.number) > ($1.from, $1.number) }
    let latestEnds: [Int64] = reads.reduce(into: []) { $0.append(max($0.last ?? .min, $1.to)) }
    var (stable, stale) = (ModelTally(name: "stable"), ModelTally(name: "stale"))
    var (lost, unread) = (ModelTally(name: "lost"), ModelTally(name: "never-read"))
    var (duplicated, unexpected) = (ModelTally(name: "duplicated"), ModelTally(name: "unexpected"))
    var violation: CounterexampleReport?
    for element in timelines(key, reads) {
      var name: String { names.text(element.value) }
      if element.isUnexpected { unexpected.add(name) }
      if let rank = element.duplicatedIn {
        duplicated.add(name)
        violation = violation ?? report(element, reads[rank], key: key.name)
      }
      guard element.attempted != .max else { continue }
      // Reads that completed before the add was invoked say nothing about it.
      let finalRead = latestEnds.firstPlace { $0 < element.attempted }
      let mayBeFinal = history.isOrderInDoubt && element.presentUntil >= reads.first?.from ?? 0
      let isMissed = element.known < reads.dropFirst(element.lastAbsent).first?.from ?? .min
      if element.lastPresent == finalRead || mayBeFinal {
        stable.count += 1
        if isMissed { stale.add(name) }
      } else if isMissed {
        lost.add(name)
        violation = violation ?? report(element, reads[0], key: key.name)
      } else {
        unread.add(name)
      }
    }
    let tallies = [stable, lost, stale, unread, duplicated, unexpected]
    return InvariantResult(violation: violation, isTested: stable.count > 0, tallies: tallies)
  }

  /// Visits only the elements that each read contains, so the time is linear in the file's size.
  private func timelines(_ key: KeyHistory<Operation>, _ reads: [Read]) -> [Timeline] {
    var timelines: [Timeline] = []
    var numbering = DenseValues()
    func update(_ value: Int64, _ body: (inout Timeline) -> Void) {
      let index = Int(numbering.number(of: value)) - 1
      if index == timelines.count { timelines.append(Timeline(value: value)) }
      body(&timelines[index])
    }
    for value in initial { update(value) { ($0.attempted, $0.possible, $0.known) = (-1, -1, -1) } }
    for add in key.operations + key.failed {
      guard case .add(let value) = add.operation else { continue }
      update(value) {
        $0.attempted = min($0.attempted, add.from)
        if history.calls[add.number].outcome != .failed { $0.possible = min($0.possible, add.from) }
        if let to = add.to, to < $0.known { ($0.known, $0.knownBy) = (to, add.number) }
      }
    }
    for (rank, read) in reads.enumerated() {
      for (index, value) in read.elements.enumerated() {
        update(value) {
          // The values of a read are sorted.
          if index > 0, read.elements[index - 1] == value { $0.duplicatedIn = rank }
          if read.to < $0.possible { $0.isUnexpected = true }
          guard read.to >= $0.attempted else { return }
          $0.lastPresent = $0.lastPresent ?? rank
          $0.presentUntil = max($0.presentUntil, read.to)
          if $0.lastAbsent == rank { $0.lastAbsent += 1 }
          if read.to < $0.known { ($0.known, $0.knownBy) = (read.to, read.number) }
        }
      }
    }
    return timelines
  }

  /// Describes a read that lacks or repeats an element.
  private func report(_ element: Timeline, _ read: Read, key: String?) -> CounterexampleReport {
    let (name, call) = (names.text(element.value), history.calls[read.number])
    let copies = read.elements.count { $0 == element.value }
    let result = copies == 0 ? "lacks \(name)" : "has \(copies) copies of \(name)"
    var rows = [call.row("read", result: result, isWrong: true)]
    var text =
      "Element \(name) is \(copies == 0 ? "lost: the final" : "duplicated: the") read by process "
      + "\(call.process) on line \(call.endLine) \(result)."
    if copies == 0, let source = element.knownBy.map({ history.calls[$0] }) {
      let isRead = source.function == call.function
      rows = [isRead ? source.row("read", result: "has \(name)") : source.row("add \(name)")] + rows
      text += " It was \(isRead ? "read" : "acknowledged") on line \(source.endLine)."
    }
    return CounterexampleReport(violation: text, key: key, rows: rows)
  }
}
