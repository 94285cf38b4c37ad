/// One difference between the system that a run tested and the one that the user described.
package struct SetupChange: Hashable, Sendable {
  /// What was changed; lists are in this order, which puts the unusual first.
  package enum Kind: String, Hashable, Sendable, CaseIterable {
    case operatorStep = "operator-step"
    case deliveryLimit = "delivery-limit"
    case witness
    case storm
    case tracing
    case erlang
    case netTick = "net-tick"
    case deadLetterRetry = "dead-letter-retry"
    case leftOut = "left-out"
    case queueType = "queue-type"
    case streams
    case distribution = "package"
    case resources
  }

  package var kind: Kind
  /// A clause, such as `removed n2 from the cluster before its start`.
  package var text: String

  package init(_ kind: Kind, _ text: String) {
    self.kind = kind
    self.text = text
  }
}

extension [SetupChange] {
  /// Each change once, in the order of their kinds.
  package var ordered: [SetupChange] {
    var distinct: [SetupChange] = []
    for kind in SetupChange.Kind.allCases {
      for change in self where change.kind == kind && !distinct.contains(change) {
        distinct.append(change)
      }
    }
    return distinct
  }
}
