/// A value that JSONL histories, results.json and reports write as a word; the same in all of them
/// and in every version.
package protocol NamedCase: CaseIterable {
  /// The word.
  var name: String { get }
}

extension NamedCase {
  /// The names of the cases in their order, such as `node-up` for `nodeUp`. Reflection is slow, so
  /// a type stores them; its raw values count from 0 and serve as indices.
  static var kebabCaseNames: [String] {
    allCases.map { "\($0)".map { $0.isUppercase ? "-" + $0.lowercased() : String($0) }.joined() }
  }
}

extension QueueKind: NamedCase {
  /// The word in files and reports.
  package var name: String { rawValue }
}

extension ClientRole: NamedCase {
  /// The word in files and reports.
  package var name: String { rawValue }
}

extension Failure: NamedCase {
  /// The word in files and reports.
  package var name: String {
    switch self {
    case .notWritten: "not-written"
    case .returned: "returned"
    }
  }
}

extension SettlementKind: NamedCase {
  /// The word in files and reports.
  @inlinable package var name: String {
    switch self {
    case .ack: "ack"
    case .requeue: "requeue"
    case .discard: "discard"
    case .reject: "reject"
    }
  }
}

extension FaultStage: NamedCase {
  private static let names = kebabCaseNames

  /// The word in files and reports.
  package var name: String { Self.names[Int(rawValue)] }
}

extension BrokerEventKind: NamedCase {
  private static let names = kebabCaseNames

  /// The word in files and reports.
  package var name: String { Self.names[Int(rawValue)] }
}

extension Phase: NamedCase {
  private static let names = kebabCaseNames

  /// The word in files and reports.
  package var name: String { Self.names[Int(rawValue)] }
}

extension FaultFigure.Name: NamedCase {
  private static let names = kebabCaseNames

  /// The word in files.
  package var name: String {
    Self.names[Int(rawValue)] + (self == .leastDelay || self == .greatestDelay ? "-ns" : "")
  }
}

extension Phase {
  /// What happens in it, for people.
  package var meaning: String {
    switch self {
    case .setup: "queues are declared, clients connect"
    case .load: "clients publish and consume; faults are injected"
    case .recovery: "publishers have stopped; the cluster recovers"
    case .drain: "consumers drain the queues"
    case .done: "the run has finished"
    }
  }
}
