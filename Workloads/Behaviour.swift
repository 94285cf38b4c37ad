import Environment
package import Harness

/// One thing that clients, a queue or an operator do, which combines with others.
///
/// Each has a file in Workloads/Behaviours and an entry in `Behaviour.all`. It is a parameter of
/// the workload `combined`, and 0 turns it off.
package struct Behaviour: Sendable {
  /// What a behaviour brings to a combination, so that others can need or exclude it.
  package enum Trait: String, Hashable, Sendable {
    /// Its consumers choose how or when they settle.
    case manualAcks = "manual acks"
    case requeues
    case discards
    /// It ends the sessions of consumers.
    case consumerCloses = "closing consumers"
    /// It shows only if messages wait in the queue, so consumers stall from time to time.
    case backlog = "a backlog"
    case limit = "a limit"
    case messageTTL = "a message TTL"
    case rejectedPublishes = "rejected publishes"
    case deadLetterQueue = "a dead-letter queue"
    /// It adds publishers without confirms.
    case noConfirms = "publishers without confirms"
    case gets = "basic.get"
    case singleActiveConsumer = "a single active consumer"
    case deliveryLimit = "a delivery limit"
    case policy = "limits in a policy"
    case sharedConnections = "shared connections"
    case bindings
  }

  /// The values of its parameter.
  struct Values: Sendable {
    let allowed: ClosedRange<Int64>
    /// The generator draws from these, with each order of magnitude equally likely.
    let drawn: ClosedRange<Int64>
    /// A drawn value is a multiple of this.
    var unit: Int64 = 1
    var isWeight = false
    /// What stands for the value in help.
    let placeholder: String
    let text: @Sendable (Int64) -> String

    static let flag = Values(allowed: 0...1, drawn: 1...1, placeholder: "") { _ in "" }
    /// The weight of one way to end a subscription among the others.
    static let weight = Values(allowed: 0...1_000, drawn: 1...1, isWeight: true, placeholder: "") {
      _ in ""
    }

    static func count(_ drawn: ClosedRange<Int64>, atMost limit: Int64) -> Values {
      Values(allowed: 0...limit, drawn: drawn, placeholder: "N") { String($0) }
    }

    static func perMille(_ drawn: ClosedRange<Int64>) -> Values {
      Values(allowed: 0...1_000, drawn: drawn, placeholder: "N in 1,000") { "\($0) in 1,000" }
    }

    static func milliseconds(_ drawn: ClosedRange<Int64>) -> Values {
      Values(
        allowed: 0...3_600_000_000_000, drawn: drawn, unit: 1_000_000, placeholder: "T"
      ) {
        Duration.nanoseconds($0).written
      }
    }

    static func kibibytes(_ drawn: ClosedRange<Int64>) -> Values {
      Values(allowed: 0...1 << 20, drawn: drawn, unit: 1_024, placeholder: "N bytes") {
        ByteSize.written(Int($0))
      }
    }
  }

  /// A trait with which it is never combined.
  package struct Exclusion: Sendable {
    package let trait: Trait
    package let reason: String

    init(_ trait: Trait, because reason: String) { (self.trait, self.reason) = (trait, reason) }
  }

  package let parameter: WorkloadParameter
  package let exclusions: [Exclusion]
  package let traits: [Trait]
  /// It has no effect without another behaviour with this trait, so the generator adds one.
  package let need: Trait?
  let values: Values
  let sign: BehaviourSign
  private let summary: String
  private let effect: @Sendable (Int64, inout Combination) -> Void

  /// `summary` is a clause, in which `#` stands for the value.
  init(
    _ name: String, _ summary: String, values: Values = .flag, sign: BehaviourSign,
    traits: [Trait] = [], needs need: Trait? = nil, excludes exclusions: [Exclusion] = [],
    effect: @escaping @Sendable (Int64, inout Combination) -> Void
  ) {
    let help = summary.replacing("#", with: values.placeholder)
    parameter = WorkloadParameter(name, 0, in: values.allowed, help).omittedAtDefault()
    (self.summary, self.values, self.sign, self.effect) = (summary, values, sign, effect)
    (self.traits, self.need, self.exclusions) = (traits, need, exclusions)
  }

  /// The name of its parameter without the unit of time.
  package var name: String {
    parameter.name.hasSuffix("-ns") ? String(parameter.name.dropLast(3)) : parameter.name
  }

  /// A value with which it has an effect.
  package var example: WorkloadSettings.Entry {
    WorkloadSettings.Entry(parameter.name, values.drawn.upperBound * values.unit)
  }

  func words(for value: Int64) -> String {
    summary.fields(separatedBy: "#", omittingEmpty: false).joined(separator: values.text(value))
  }

  func apply(_ value: Int64, to combination: inout Combination) {
    if value != 0 { effect(value, &combination) }
  }

  /// Why the two are never combined; nil if they may be.
  package func conflict(with other: Behaviour) -> String? {
    guard parameter.name != other.parameter.name else { return nil }
    return exclusions.first { other.traits.contains($0.trait) }?.reason
      ?? other.exclusions.first { traits.contains($0.trait) }?.reason
  }
}
