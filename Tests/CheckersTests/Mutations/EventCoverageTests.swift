import Environment
import Mutations
import Operations
import TestNeeds
import Testing

@testable import CheckerModels

/// What a broker can do wrong is done wrong: each type of event is changed by some mutator, or it
/// is said why nothing in it can be a broker's fault.
@Suite struct EventCoverageTests {
  /// The cases of `Event`: a new one does not compile until it has a type here, and that a row.
  enum EventType: CaseIterable, Sendable {
    case invoked, written, completed, delivered, settled, answered, returned, sessionOpened
    case sessionLost, fault, broker, watched, phase

    init(_ event: Event) {
      switch event {
      case .invoked: self = .invoked
      case .written: self = .written
      case .completed: self = .completed
      case .delivered: self = .delivered
      case .settled: self = .settled
      case .answered: self = .answered
      case .returned: self = .returned
      case .sessionOpened: self = .sessionOpened
      case .sessionLost: self = .sessionLost
      case .fault: self = .fault
      case .broker: self = .broker
      case .watched: self = .watched
      case .phase: self = .phase
      }
    }
  }

  enum Row {
    /// These mutators change such events.
    case changed(by: [String])
    /// Nothing in such an event can be wrong by a broker's fault.
    case undetectable(because: String)
  }

  private static func row(of type: EventType) -> Row {
    switch type {
    case .invoked: .changed(by: ["shrink-prefetch"])
    case .written: .undetectable(because: "clients write, and number what they write")
    case .completed: .changed(by: ["corrupt-delivery", "drop-answer", "confirm-vanished"])
    case .delivered: .changed(by: ["unflag", "corrupt-delivery", "repeat-tag", "flag-first"])
    case .settled: .undetectable(because: "consumers settle, and no broker answers them")
    case .answered: .changed(by: ["answer-twice", "answer-unknown", "drop-answer"])
    case .returned: .changed(by: ["return-late"])
    case .sessionOpened: .undetectable(because: "clients open sessions when they like")
    case .sessionLost: .changed(by: ["break-protocol", "push-after-loss"])
    case .fault: .undetectable(because: "the harness does them")
    case .broker:
      .changed(by: ["log-crash", "deny-drain", "split-replicas", "keep-lacking", "forget-holder"])
    case .watched: .undetectable(because: "the harness looks at itself")
    case .phase: .undetectable(because: "the harness decides when they begin")
    }
  }

  /// By mutator: the types of events that it changed in some history.
  private static func changedTypes(by mutator: HistoryMutator) -> Set<EventType> {
    var types: Set<EventType> = []
    for seed in 0..<600 as Range<UInt64> {
      let history = LegalBroker.makeQuirky(seed: seed).history
      var draws = SeededGenerator(seed: seed)
      guard let mutation = mutator.apply(to: history, using: &draws) else { continue }
      for type in EventType.allCases {
        let before = history.events.map(\.event).filter { EventType($0) == type }
        let after = mutation.history.events.map(\.event).filter { EventType($0) == type }
        if before != after { types.insert(type) }
      }
    }
    return types
  }

  @Test(.needs(.time, gate: .extended), arguments: EventType.allCases)
  func whatABrokerSaysIsPutWrong(
    type: EventType
  ) throws {
    switch Self.row(of: type) {
    case .undetectable(let reason): #expect(!reason.isEmpty)
    case .changed(let names):
      #expect(!names.isEmpty)
      for name in names {
        let mutator = try #require(HistoryMutator.all.first { $0.name == name })
        #expect(Self.changedTypes(by: mutator).contains(type), "\(name)")
      }
    }
  }
}
