extension NumberSet {
  /// The first element that the read repeats, invents or lacks.
  func causes(of evidence: CauseEvidence<NumberSet>) -> [String] {
    guard case .read(let elements) = evidence.unplaced.operation else { return [] }
    var causes: [String] = []
    if let pair = zip(elements, elements.dropFirst()).first(where: { $0.0 == $0.1 }) {
      causes.append("The read returned \(names.text(pair.0)) more than once.")
    }
    var added = Set(initial)
    for call in evidence.earlier {
      if case .add(let element) = call.operation { added.insert(element) }
    }
    if let element = elements.first(where: { !added.contains($0) }),
      let cause = evidence.missingSource(
        of: names.text(element), noun: "add", where: { $0.operation == .add(element) })
    {
      causes.append(cause)
    }
    if let cause = missingElement(of: Set(elements), evidence) { causes.append(cause) }
    return causes
  }

  private func missingElement(of read: Set<Int64>, _ evidence: CauseEvidence<NumberSet>) -> String?
  {
    if let element = initial.first(where: { !read.contains($0) }) {
      return "The read lacks \(names.text(element)), which was in the set initially."
    }
    for call in evidence.preceding {
      switch call.operation {
      case .add(let element) where !read.contains(element):
        return "The read lacks \(names.text(element)), although \(evidence.name(of: call)) "
          + "had completed."
      case .read(let elements):
        guard let element = elements.first(where: { !read.contains($0) }) else { continue }
        return "The read lacks \(names.text(element)), although an earlier "
          + "\(evidence.name(of: call)) returned it."
      default: continue
      }
    }
    return nil
  }
}

extension FIFO {
  /// Why the dequeued value was not in the queue, or else what was at its head.
  func causes(of evidence: CauseEvidence<FIFO>) -> [String] {
    guard case .dequeue(let result) = evidence.unplaced.operation else { return [] }
    if let result, let cause = absence(of: result, evidence) { return [cause] }
    guard let head = evidence.states.first?.first else { return [] }
    let verb = evidence.states.allSatisfy { $0.first == head } ? "was" : "may have been"
    // Equal values leave in the order in which they entered.
    let taken = dequeues(of: head, evidence).count - initial.count(where: { $0 == head })
    let enqueues = evidence.earlier.filter { $0.operation == .enqueue(head) }
    let enqueue = taken < 0 ? nil : enqueues.dropFirst(taken).first
    let origin = enqueue.map { ", from \(evidence.name(of: $0))" } ?? ""
    return ["The head of the queue \(verb) \(names.text(head))\(origin)."]
  }

  private func absence(of value: Int64, _ evidence: CauseEvidence<FIFO>) -> String? {
    let text = names.text(value)
    let isSource = { (call: ConcurrentOperation<Operation>) -> Bool in
      call.operation == .enqueue(value)
    }
    let copies = initial.count(where: { $0 == value }) + evidence.earlier.count(where: isSource)
    if copies == 0 { return evidence.missingSource(of: text, noun: "enqueue", where: isSource) }
    let taken = dequeues(of: value, evidence)
    guard taken.count >= copies, let last = taken.last else { return nil }
    return "The value \(text) had already been returned by \(evidence.name(of: last))."
  }

  private func dequeues(
    of value: Int64, _ evidence: CauseEvidence<FIFO>
  ) -> [ConcurrentOperation<Operation>] {
    evidence.earlier.filter { $0.operation == .dequeue(value) && evidence.isCompleted($0) }
  }
}

extension KeyValueStore {
  /// A failed update that the result shows, and the last completed update.
  func causes(of evidence: CauseEvidence<KeyValueStore>) -> [String] {
    guard case .get(_, let result) = evidence.unplaced.operation else { return [] }
    var causes: [String] = []
    let effective = Set(evidence.earlier.map(\.operation))
    let failed = evidence.failed.last {
      !effective.contains($0.operation) && Self.shows($0.operation, in: result)
    }
    if let failed { causes.append(evidence.failure("An update that the result shows", failed)) }
    if let update = evidence.preceding.last(where: { !isReadOnly($0.operation) }) {
      let remark = Self.shows(update.operation, in: result) ? "" : "; the result does not show it"
      causes.append(
        "The last update that completed before it is \(evidence.name(of: update))\(remark).")
    }
    return causes
  }

  private static func shows(_ update: Operation, in result: String) -> Bool {
    switch update {
    case .get: false
    case .put(_, let text): text.isEmpty ? result.isEmpty : result.utf8.starts(with: text.utf8)
    case .append(_, let text): !text.isEmpty && result.contains(text)
    }
  }
}
