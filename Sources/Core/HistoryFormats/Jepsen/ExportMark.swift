/// What a copy of a history of our own in the form of Jepsen's says of itself, in its first line:
///
///     {:index -1, :process :nemesis, :type :info, :f :stoat-export,
///      :value {:provers [3], :gaps [:no-returns :no-phases]}}
///
/// It is something that the nemesis did, so that others leave it out. It names what the original
/// has and the copy has not, so that nobody is accused for want of it, and the processes whose
/// drains are proofs that the queue was empty. A mark with the gap `:no-drops` or
/// `:no-side-queues` has `:version 2`, and one with `:no-evidence` has `:version 3`.
struct ExportMark: Hashable {
  private static let function = "stoat-export"

  var provers: Set<Int64>
  var gaps: Set<ImportedKnowledge.Gap>

  init(provers: Set<Int64>, gaps: Set<ImportedKnowledge.Gap>) {
    self.provers = provers
    self.gaps = gaps
  }

  /// What an operation says, if it is such a mark.
  init?(_ operation: JepsenOperation) {
    guard operation.process == .nemesis, operation.functionName == Self.function,
      case .text(let text) = operation.value, let parts = EDNText.elements(of: text)
    else { return nil }
    func words(_ key: String) -> [String] {
      let place = stride(from: 0, to: parts.count - 1, by: 2).first { parts[$0] == key }
      return place.flatMap { EDNText.elements(of: parts[$0 + 1]) } ?? []
    }
    provers = Set(words(":provers").compactMap { Int64($0) })
    gaps = Set(
      words(":gaps").compactMap { ImportedKnowledge.Gap(rawValue: String($0.dropFirst())) })
  }

  /// The mark of a history.
  init?(of history: JepsenHistory) {
    for place in history.outline.nemesis {
      guard let mark = Self(history.operations[place]) else { continue }
      self = mark
      return
    }
    return nil
  }

  /// The mark as an operation in front of all others, the first of which is at `time`.
  func operation(at time: Int64?) -> JepsenOperation {
    let missing = ImportedKnowledge.Gap.allCases.filter(gaps.contains).map { ":\($0.rawValue)" }
    let numbers = provers.sorted().map(String.init)
    var version = gaps.isDisjoint(with: [.drops, .sideQueues]) ? "" : ", :version 2"
    if gaps.contains(.evidence) { version = ", :version 3" }
    return JepsenOperation(
      index: -1, time: time, process: .nemesis, type: .info, function: .other, name: Self.function,
      value: .text(
        "{:provers [\(numbers.joined(separator: " "))], "
          + ":gaps [\(missing.joined(separator: " "))]\(version)}")
    )
  }
}
