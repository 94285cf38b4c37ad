extension Register {
  func causes(of evidence: CauseEvidence<Register>) -> [String] {
    guard case .read(let value) = evidence.unplaced.operation else { return [] }
    let causes = RegisterCauses(evidence: evidence) { operation in
      guard case .write(let written) = operation else { return nil }
      return written
    }
    return causes.absence(of: value) + causes.currentValues
  }
}

extension CASRegister {
  func causes(of evidence: CauseEvidence<CASRegister>) -> [String] {
    let causes = RegisterCauses(evidence: evidence) { operation in
      switch operation {
      case .write(let value): return value
      case .compareAndSet(_, let to, let succeeded): return succeeded == false ? nil : to
      case .read: return nil
      }
    }
    switch evidence.unplaced.operation {
    case .read(let value): return causes.absence(of: value) + causes.currentValues
    case .compareAndSet(let from, _, let succeeded):
      return (succeeded == false ? [] : causes.absence(of: from)) + causes.currentValues
    case .write: return []
    }
  }
}

/// Explains a register's counterexample by the writes around it.
private struct RegisterCauses<M: RecordedModel> where M.State == Int64? {
  typealias Call = ConcurrentOperation<M.Operation>

  /// The number of possible values whose writes are named.
  private static var maximumValues: Int { 3 }

  let evidence: CauseEvidence<M>
  /// The value that an operation writes if it takes effect.
  let written: (M.Operation) -> Int64?

  /// Why the register did not hold the value that the operation observed.
  func absence(of value: Int64?) -> [String] {
    let text = self.text(of: value)
    let isSource = { (call: Call) -> Bool in value != nil && written(call.operation) == value }
    if value != evidence.model.initial,
      let cause = evidence.missingSource(of: text, noun: "write", where: isSource)
    {
      return [cause]
    }
    let source = evidence.earlier.filter(isSource).max { ($0.to ?? .max) < ($1.to ?? .max) }
    var causes: [String] = []
    if let overwrite = overwrite(of: source) {
      let subject =
        source.map { "The last write of \(text), \(evidence.name(of: $0))," }
        ?? "The initial value \(text)"
      causes.append("\(subject) had been overwritten by \(evidence.name(of: overwrite)).")
    }
    if let failed = evidence.failed.last(where: isSource), failed.from > (source?.from ?? .min) {
      causes.append(evidence.failure("A later write of \(text)", failed))
    }
    return causes
  }

  /// The writes that set the values that the register can have held instead.
  var currentValues: [String] {
    guard !evidence.states.isEmpty else {
      guard let write = evidence.preceding.last(where: { written($0.operation) != nil }) else {
        return []
      }
      return ["The last write that completed before it is \(evidence.name(of: write))."]
    }
    let verb = evidence.states.count == 1 ? "held" : "may have held"
    return evidence.states.prefix(Self.maximumValues).map { (value: Int64?) -> String in
      let origin = writer(of: value).map { "set by \(evidence.name(of: $0))" }
      return "The register \(verb) \(text(of: value)), \(origin ?? "its initial value")."
    }
  }

  /// The latest completed write of a value unless it was overwritten, else the latest pending one.
  private func writer(of value: Int64?) -> Call? {
    guard value != nil else { return nil }
    let writes = evidence.earlier.filter { written($0.operation) == value }
    let completed = writes.filter(evidence.isCompleted).max { ($0.to ?? .max) < ($1.to ?? .max) }
    let isCurrent = completed != nil || value == evidence.model.initial
    if isCurrent, overwrite(of: completed) == nil { return completed }
    return writes.last { !evidence.isCompleted($0) } ?? completed
  }

  /// The first write that definitely lies between `write` (nil: the start) and the operation.
  private func overwrite(of write: Call?) -> Call? {
    evidence.preceding.first { call in
      guard written(call.operation) != nil else { return false }
      guard let write else { return true }
      return CauseEvidence<M>.precedes(write, call)
    }
  }

  private func text(of value: M.State) -> String { evidence.model.words(for: value) }
}
