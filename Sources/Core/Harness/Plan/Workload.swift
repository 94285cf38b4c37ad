import Environment
public import Operations

/// What clients do with the queues under test; one workload a file in Workloads/.
public protocol Workload: Sendable {
  /// The name on the command line.
  static var name: String { get }
  /// One sentence for `--help`.
  static var summary: String { get }
  /// Its parameters with their defaults.
  static var parameters: [WorkloadParameter] { get }
  /// What the verdict asks of one of its queues, in a run with faults or in one without.
  static func requirements(of queue: QueuePlan, isFaulted: Bool) -> Requirements
  /// The fewest confirmed messages a queue for which the workload counts as exercised.
  static var minimumConfirmed: Int { get }
  /// The queues that it needs, given one of each kind under test: with options of its own, and
  /// with more queues behind them. Every kind gets the same.
  static func queues(_ queues: [QueuePlan], parameters: WorkloadSettings) -> [QueuePlan]
  /// The workload with resolved parameters.
  init(seed: UInt64, parameters: WorkloadSettings)
  /// The clients for these nodes and queues, with ids dense from zero; the order is part of the
  /// plan. With `--producers` or `--consumers` it is also called with nodes that repeat.
  func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan]
}

extension Workload {
  /// What brokers promise of any queue whose clients confirm and acknowledge.
  public static func requirements(of queue: QueuePlan, isFaulted: Bool) -> Requirements {
    .usual(of: queue.kind, isFaulted: isFaulted)
  }
  /// Enough messages for a loss to have a chance.
  public static var minimumConfirmed: Int { 100 }
  /// The queues as they are.
  public static func queues(_ queues: [QueuePlan], parameters: WorkloadSettings) -> [QueuePlan] {
    queues
  }
}

/// A parameter of a workload: an integer with a range.
public struct WorkloadParameter: Hashable, Sendable {
  /// In kebab case, with the unit at the end where there is one: `publish-interval-ns`.
  public var name: String
  /// The value unless the user says otherwise.
  public var defaultValue: Int64
  /// What is allowed.
  public var range: ClosedRange<Int64>
  /// One sentence for `--help`.
  public var help: String
  /// Whether plans list it only if it differs from its default. This keeps the plans of a released
  /// workload unchanged when it gains a parameter; read it with `WorkloadSettings.value(of:)`.
  package var isOmittedAtDefault = false

  /// A parameter.
  public init(_ name: String, _ defaultValue: Int64, in range: ClosedRange<Int64>, _ help: String) {
    self.name = name
    self.defaultValue = defaultValue
    self.range = range
    self.help = help
  }

  /// The parameter with `isOmittedAtDefault` set.
  package func omittedAtDefault() -> WorkloadParameter {
    var parameter = self
    parameter.isOmittedAtDefault = true
    return parameter
  }
}

/// The resolved parameters of a workload, in the order in which it declares them.
public struct WorkloadSettings: Hashable, Sendable {
  /// A name and its value.
  public struct Entry: Hashable, Sendable {
    /// The parameter's name.
    public var name: String
    /// Its value.
    public var value: Int64

    /// A setting.
    public init(_ name: String, _ value: Int64) {
      self.name = name
      self.value = value
    }
  }
  /// All parameters.
  public var entries: [Entry]

  /// Settings.
  public init(_ entries: [Entry]) {
    self.entries = entries
  }

  /// The defaults of `parameters`.
  public init(defaultsOf parameters: [WorkloadParameter]) {
    self.init(parameters, choosing: [])
  }

  /// The defaults of `parameters`, overridden by `chosen`; the last choice of a name wins.
  package init(_ parameters: [WorkloadParameter], choosing chosen: [Entry]) {
    entries = parameters.compactMap { parameter in
      let value = chosen.last { $0.name == parameter.name }?.value ?? parameter.defaultValue
      let isOmitted = parameter.isOmittedAtDefault && value == parameter.defaultValue
      return isOmitted ? nil : Entry(parameter.name, value)
    }
  }

  /// The value of a parameter, or its default if it is omitted.
  package func value(of parameter: WorkloadParameter) -> Int64 {
    entries.first { $0.name == parameter.name }?.value ?? parameter.defaultValue
  }

  /// The value of a parameter that the workload declares.
  public subscript(name: String) -> Int64 {
    get {
      guard let entry = entries.first(where: { $0.name == name }) else {
        preconditionFailure("the workload does not declare \(name)")
      }
      return entry.value
    }
    set {
      guard let index = entries.firstIndex(where: { $0.name == name }) else {
        preconditionFailure("the workload does not declare \(name)")
      }
      entries[index].value = newValue
    }
  }
}

/// A client and what it does.
public struct ClientPlan: Sendable {
  /// Who it is.
  public var description: ClientDescription
  /// What it does.
  public var behaviour: ClientBehaviour
  /// An earlier client of the same node, with a connection of its own, on which this one has its
  /// channel; nil if it has its own.
  public var connectionOwner: ClientID?
  /// Whether it publishes a message again when a publish ends without a confirm.
  package var resendsUnconfirmed = false
  /// Whether its session consumes and gets with `no-ack`.
  package var acknowledgesAutomatically = false
  /// Whether it is a consumer that stays idle until the drain.
  package var consumesOnlyInDrain = false
  /// Whether it opens a new channel when the broker cancels its consumer.
  package var closesChannelWhenCancelled = false
  /// Whether it idles until the drain when the broker cancels its consumer.
  package var staysCancelled = false
  /// The nodes among which it fails over; empty if it stays with its own.
  package var failoverNodes: [NodeID] = []
  /// Every so many publishes go to a queue that does not exist; 0 for none.
  package var unroutableEvery: UInt32 = 0
  /// The clients that change bindings beside this client's queue; not listed in a history.
  package var routers: [RouterPlan] = []
  /// The fan-out publisher whose publishes this client repeats in the history; see `FanOutCopies`.
  package var original: ClientID?
  /// The clients that churn queues beside this client's queue; they are not listed in a history.
  package var churners: [ChurnPlan] = []
  /// The consumers of the dead-letter queues that witness drops; not listed in a history either.
  package var witnesses: [DropWitnessPlan.Consumer] = []
  /// Nil for a consumer that subscribes at the start, without a priority, and stays.
  package var lifecycle: ConsumerLifecycle?
  /// Nil unless it is a publisher with bursts.
  package var bursts: BurstTimer?
  /// Nil for a session with confirms and default flags.
  package var style: SessionStyle?
  /// Nil for a publisher that keeps its channel.
  package var rounds: PublishRounds?
  /// Nil for a consumer that settles its deliveries singly and in order.
  package var habits: SettlingHabits?

  /// A client.
  public init(_ description: ClientDescription, _ behaviour: ClientBehaviour) {
    self.description = description
    self.behaviour = behaviour
  }
}

/// What a client does.
public enum ClientBehaviour: Sendable {
  /// It publishes what the generator says, until the load phase ends.
  case publish(any Generator)
  /// It consumes, holds each message for a while and settles it.
  case consume(Consumption)
}

/// How a consumer works.
public struct Consumption: Hashable, Sendable {
  /// How messages come to it.
  public enum Supply: Hashable, Sendable {
    /// The broker pushes them, at most so many unacknowledged ones; 0 for no limit.
    case push(prefetch: Int)
    /// It gets one after the other, and waits so long after an empty answer.
    case get(pause: Duration)
  }
  /// How messages come to it.
  public var supply: Supply
  /// How long the consumer works on each message before it settles it; zero in the drain.
  public var hold: Duration
  /// How it settles messages before the drain; in the drain it acknowledges all.
  public var answers: AnswerMix

  /// A consumption.
  public init(supply: Supply, hold: Duration, answers: AnswerMix = AnswerMix()) {
    self.supply = supply
    self.hold = hold
    self.answers = answers
  }

  /// A consumer that messages are pushed to and that acknowledges them all.
  public init(prefetch: Int, hold: Duration) {
    self.init(supply: .push(prefetch: prefetch), hold: hold)
  }
}

/// How often a consumer does something else than to acknowledge, in thousandths of its deliveries.
///
/// What it does with its k-th delivery is a function of (seed, client, k).
public struct AnswerMix: Hashable, Sendable {
  /// What a consumer does with a delivery.
  public enum Choice: Hashable, Sendable {
    /// It settles it.
    case settle(SettlementKind)
    /// It drops its connection, with everything that it holds.
    case drop
  }
  /// Where the draws come from.
  public var seed: UInt64
  /// Thousandths given back by basic.nack.
  public var requeued: Int
  /// Thousandths given back by basic.reject.
  public var rejected: Int
  /// Thousandths thrown away or dead-lettered.
  public var discarded: Int
  /// Thousandths at which the connection is dropped.
  public var dropped: Int
  /// The id of the first client of the queue group; streams count from it.
  package var firstClient: UInt32 = 0

  /// A mix; without arguments everything is acknowledged.
  public init(
    seed: UInt64 = 0, requeued: Int = 0, rejected: Int = 0, discarded: Int = 0, dropped: Int = 0
  ) {
    self.seed = seed
    self.requeued = requeued
    self.rejected = rejected
    self.discarded = discarded
    self.dropped = dropped
  }

  /// What `client` does with its `number`-th delivery, counted from 0.
  public func choice(of client: ClientID, number: UInt64) -> Choice {
    var draws = SeededGenerator(
      seed: seed, stream: 0x616E_0000_0000 | UInt64(client.rawValue &- firstClient), index: number)
    var drawn = Int(draws.draw(below: 1_000))
    for (share, choice) in [
      (requeued, Choice.settle(.requeue)), (rejected, .settle(.reject)),
      (discarded, .settle(.discard)), (dropped, .drop),
    ] {
      if drawn < share { return choice }
      drawn -= share
    }
    return .settle(.ack)
  }
}
