import Environment
import Harness
import Judging
import Operations

/// The figures, guarantees and verdicts of a run, one column per queue type.
struct FigureTable {
  private let run: RunResult

  init(_ run: RunResult) {
    self.run = run
  }

  /// The kinds of loss that occurred.
  private var lossKinds: [ReportedMeasure] {
    let types = run.queueTypes
    let found = MeasureCatalogue.lossKinds.filter { kind in types.contains { $0.hasAny(kind) } }
    return found.map { kind in
      var row = kind
      row.label = "lost: " + kind.label
      return row
    }
  }

  /// The known figures that every report shows; the kinds of loss follow their total.
  var measures: [ReportedMeasure] {
    let kindKeys = MeasureCatalogue.lossKinds.map(\.key)
    var fixed = MeasureCatalogue.all.filter { measure in
      switch measure.presence {
      case .always: true
      case .whenAny:
        !kindKeys.contains(measure.key) && run.queues.contains { ($0.count(measure.key) ?? 0) > 0 }
      case .whereItDiffers(let other): run.queues.contains { $0.tells(measure.key, from: other) }
      case .detail: false
      }
    }
    if let total = fixed.firstIndex(where: \.isLossTotal) {
      fixed.insert(contentsOf: lossKinds, at: total + 1)
    }
    return (fixed + derived.filter { $0.presence != .detail }).flatMap { measure in
      let isWorse = run.queues.contains { $0.isWorseAtNodes(measure.key) }
      return [measure] + (isWorse ? [measure.ofWorstNode].compactMap(\.self) : [])
    }
  }

  /// The secondary figures.
  var details: [ReportedMeasure] {
    let fixed = MeasureCatalogue.all.filter { measure in
      measure.presence == .detail && run.queues.contains { $0.figure(measure.key) != nil }
    }
    return fixed + derived.filter { $0.presence == .detail }
  }

  /// The figures of this run whose names follow a pattern.
  private var derived: [ReportedMeasure] {
    let measures = keys.compactMap { key -> ReportedMeasure? in
      switch key {
      case .whole, .other: nil
      case .node, .recovery, .log: MeasureCatalogue.measure(key)
      }
    }
    let counts = Dictionary(grouping: measures, by: \.label)
    return measures.map { measure in
      var measure = measure
      if counts[measure.label]?.count ?? 0 > 1 { measure.label = measure.longLabel }
      return measure
    }
  }

  /// All figures, in order of first appearance.
  private var keys: [MeasureKey] { run.queues.flatMap(\.measures).map(\.key).uniqued() }

  /// The known figures that any queue has.
  var presentMeasures: [ReportedMeasure] {
    measures.filter { measure in
      run.queues.contains { queue in
        switch queue.figure(of: measure) {
        case .count, .duration, .uninterrupted, .unfinished: true
        case .absent, nil: false
        }
      }
    }
  }

  /// What a newcomer needs to know about the rows that say something here.
  var legend: [String] {
    let selfEvident: [MeasureKey] = [.whole(.attempts), .whole(.confirmed), .whole(.delivered)]
    let explained = measures.filter { measure in
      measure.key == .whole(.lost)
        || measure.unit == .count && !selfEvident.contains(measure.key)
          && run.queues.contains { ($0.count(measure.key) ?? 0) > 0 }
    }
    var lines = explained.map { "\($0.label): \($0.meaning)" }
    if run.queues.contains(where: { $0.measures.contains { $0.value == .unfinished } }) {
      lines.append("\(Readable.figure(.unfinished)): did not recover before the load ended")
    }
    return lines
  }

  /// The figures that the catalogue does not know, except the counts of behaviours.
  var otherMeasures: [MeasureKey] {
    keys.filter { MeasureCatalogue.measure($0) == nil && $0.behaviourName == nil }
  }

  static func cell(_ measure: ReportedMeasure, _ value: MeasureValue?) -> TextTable.Cell {
    var tone = Tone.plain
    if case .count(let count) = value, count > 0 {
      switch measure.concern {
      case .grave: tone = .bad
      case .notable: tone = .doubtful
      case .neutral: break
      }
    }
    return TextTable.Cell(text: Readable.figure(value), tone: tone)
  }

}

extension QueueResult {
  /// Whether a figure was measured, of the queue or of a node, and is not the same as another one.
  fileprivate func tells(_ key: MeasureKey, from other: MeasureName) -> Bool {
    measures.contains { measure in
      guard measure.key.ofWholeQueue == key else { return false }
      if case .absent = measure.value { return false }
      if case .node(_, let node) = measure.key {
        return measure.value != figure(.node(other, node))
      }
      return measure.value != figure(other)
    }
  }

  /// What a queue has of which nothing is asked.
  static let noClaim = "no claim"

  /// The verdict of a queue with claims, none of which is required or violated.
  static let noViolation = "no violation"

  /// Whether there is anything to be valid or not.
  var hasVerdict: Bool { !required.isEmpty || verdict == .invalid }

}
