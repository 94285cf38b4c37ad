import Checkers
package import CanonicalJSON
import Environment
package import Harness
import Operations

/// What one checker says of one history, as a line for programs.
///
///     {"file":"a.edn","checker":"ledger","verdict":"invalid",
///      "counts":{"attempts":2,"confirmed":2,"lost":1,…},
///      "witness":{"message":"7","text":"…","from_ns":0,"to_ns":3000,"operations":[4]},
///      "held_over":{"integrity":{"deliveries":2}}}
///
/// Members come in this order. The counts of the ledger begin with those of `ledgerCounts`; counts
/// are sums over the queues, except for those of the logs, which all of them share, times the
/// longest of them, in ns and named so, a recovery from no interruption takes 0; what is not known
/// is `null`. The witness is that of the first violation, `null` if there is none. What was held
/// over what is there for the guarantees that held.
package struct CheckLine: Hashable, Sendable {
  /// The counts of the ledger that every line has, in order.
  package static let ledgerCounts: [MeasureName] = [
    .attempts, .confirmed, .lost, .recovered, .vanished, .phantom, .duplicated, .unflagged,
  ]

  /// A figure over all queues.
  package struct Count: Hashable, Sendable {
    /// Its name.
    package var name: String
    /// The figure; nil if it is not known.
    package var value: Int64?
  }

  /// The file, as it was given.
  package var file: String
  /// The checker's name.
  package var checker: String
  /// What it says.
  package var verdict: Verdict
  /// The figures, in order.
  package var counts: [Count]
  /// The first violation.
  package var witness: Witness?
  /// What the witness's message is called.
  package var message: String?
  /// What each guarantee was held over, in the order of the checker's; sums over the queues.
  package var exercises: [Held] = []
  /// Why the verdict is not valid, for people; not in the line.
  package var reasons: [String] = []

  /// What a guarantee was held over.
  package struct Held: Hashable, Sendable {
    /// The guarantee.
    package var guarantee: Guarantee
    /// What happened, and how often.
    package var exercises: [Exercise]
  }

  /// What a line says of one queue.
  struct Queue {
    /// What was found about it.
    var result: QueueResult
    /// Those guarantees on which the line depends.
    var guarantees: [Guarantee]
  }

  /// The line about some guarantees of each queue of a run that was judged.
  ///
  /// `name` is what a message is called in the file. Nothing is valid in a run that lacks
  /// something.
  init(
    file: String, checker: String, run: RunJudgement, queues: [Queue], measures: [Measure],
    name: (MessageID) -> String = \.description
  ) {
    self.file = file
    self.checker = checker
    verdict = .valid
    counts = []
    for warning in run.warnings where warning.spoilsRun { mistrust(warning.text) }
    let areAllHeld = queues.allSatisfy { queue in
      queue.guarantees.allSatisfy { queue.result.finding($0)?.judgement == .held }
    }
    if queues.isEmpty { mistrust("the history has no queue") }
    for queue in queues {
      let description = queue.result.description
      if queue.guarantees.isEmpty { mistrust("the history does not show what \(checker) checks") }
      for guarantee in queue.guarantees {
        take(
          queue.result.finding(guarantee), about: "\(description.name): \(guarantee.rawValue)")
      }
    }
    // Where the findings know of what the run lacks, they have said so.
    if areAllHeld { run.shortcomings.filter { !reasons.contains($0) }.forEach { mistrust($0) } }
    message = witness?.message.map(name)
    count(measures)
  }

  private mutating func mistrust(_ reason: String) {
    verdict = max(verdict, .unknown)
    reasons.append(reason)
  }

  private mutating func take(_ finding: Finding?, about what: String) {
    guard let finding else { return mistrust("\(what) was not checked") }
    verdict = max(verdict, finding.judgement.verdict)
    switch finding.judgement {
    case .held: hold(finding)
    case .violated:
      reasons.append("\(what) violated, \(Readable.counted(finding.violations, "time"))")
      if witness == nil { witness = finding.witnesses.first }
    case .unknown(let reason), .notExercised(let reason):
      reasons.append("\(what) \(finding.judgement.reportedName), \(reason)")
    }
  }

  private mutating func hold(_ finding: Finding) {
    if finding.exercises.isEmpty { return }
    guard let place = exercises.firstIndex(where: { $0.guarantee == finding.guarantee }) else {
      return exercises.append(Held(guarantee: finding.guarantee, exercises: finding.exercises))
    }
    for exercise in finding.exercises {
      let same = exercises[place].exercises.firstIndex { $0.kind == exercise.kind }
      if let same {
        exercises[place].exercises[same].count += exercise.count
      } else {
        exercises[place].exercises.append(exercise)
      }
    }
  }

  private mutating func count(_ measures: [Measure]) {
    if checker == Ledger.name {
      counts = Self.ledgerCounts.map { Count(name: $0.rawValue, value: nil) }
    }
    // A run may have as many figures as faults.
    var places: [String: Int] = [:]
    for (place, count) in counts.enumerated() { places[count.name] = place }
    for measure in measures {
      switch measure.value {
      case .count(let value):
        // Every queue is told the lines of all nodes' logs.
        let isLog = if case .log = measure.key { true } else { false }
        let isShared = isLog || measure.key.isMaximum
        add(measure.key.description, Int64(value), in: &places) { isShared ? max($0, $1) : $0 + $1 }
      case .duration(let value):
        add("\(measure.key)-ns", value.nanoseconds, in: &places, combine: max)
      case .uninterrupted: add("\(measure.key)-ns", 0, in: &places, combine: max)
      case .unfinished, .absent: break
      }
    }
    for measure in measures {
      // Those that have no figure for any queue come last.
      let names = [measure.key.description, "\(measure.key)-ns"]
      if names.contains(where: { places[$0] != nil }) { continue }
      let isTime = MeasureCatalogue.measure(measure.key)?.unit == .time
      places[names[isTime ? 1 : 0]] = counts.count
      counts.append(Count(name: names[isTime ? 1 : 0], value: nil))
    }
  }

  private mutating func add(
    _ name: String, _ value: Int64, in places: inout [String: Int],
    combine: (Int64, Int64) -> Int64
  ) {
    guard let place = places[name] else {
      places[name] = counts.count
      counts.append(Count(name: name, value: value))
      return
    }
    counts[place].value = counts[place].value.map { combine($0, value) } ?? value
  }
}

extension CheckLine {
  /// The line as JSON.
  package var json: JSONValue {
    [
      "file": .string(file),
      "checker": .string(checker),
      "verdict": .string(verdict.rawValue),
      "counts": .object(
        counts.map { JSONMember($0.name, $0.value.map { .integer($0) } ?? .null) }),
      "witness": witness.map { witness in
        [
          "message": .optionalText(message),
          "text": .string(witness.text),
          "from_ns": .integer(witness.from.nanoseconds),
          "to_ns": .integer(witness.to.nanoseconds),
          "operations": .array(witness.operations.map { .integer(Int64($0.rawValue)) }),
        ]
      } ?? .null,
      "held_over": .object(
        exercises.map { held in
          JSONMember(
            held.guarantee.rawValue,
            .object(held.exercises.map { JSONMember($0.kind.rawValue, .count($0.count)) }))
        }),
    ]
  }

  /// The line for people: the verdict, the figures that are not zero, the reasons, the witness.
  package var plainText: String {
    let always = Self.ledgerCounts.map(\.rawValue)
    let figures = counts.filter { $0.value ?? 0 != 0 || always.contains($0.name) }
      .compactMap { text(of: $0) }
    var lines = ["\(file): \(checker): \(verdict.rawValue)"].map(Readable.printable)
    if !figures.isEmpty { lines.append(figures.joined(separator: ", ")) }
    lines += reasons.map(Readable.printable)
    if let witness { lines.append(Readable.printable(witness.text)) }
    return lines.joined(separator: "\n  ")
  }

  /// A count under its label in reports; nil for a kind of loss, which `lost` includes.
  private func text(of count: Count) -> String? {
    let figure = count.value.map { String($0) } ?? "unknown"
    guard let name = MeasureName(rawValue: count.name) else { return "\(count.name) \(figure)" }
    if let undelivered = value(of: .lost) {
      if name == .droppedUnacknowledged || name == .lostDeadLetter { return nil }
      if name == .lost {
        var losses = SureLosses()
        losses.undelivered = undelivered
        losses.givenBack = value(of: .droppedUnacknowledged) ?? 0
        losses.deadLetters = value(of: .lostDeadLetter) ?? 0
        return "lost \(losses.total)" + (losses.kinds.isEmpty ? "" : " (\(losses.kinds))")
      }
    }
    return "\(MeasureCatalogue.measure(name).label) \(figure)"
  }

  private func value(of name: MeasureName) -> Int? {
    guard let value = counts.first(where: { $0.name == name.rawValue })?.value else { return nil }
    return Int(value)
  }
}
