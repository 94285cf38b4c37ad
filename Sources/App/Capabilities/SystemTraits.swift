package import Coverage
package import Operations

/// What is fixed by the kind of a system, whatever its version and options. Commands ask these
/// questions instead of listing kinds.
package struct SystemTraits: Hashable, Sendable {
  /// What is expensive on a system.
  package enum CostProfile: Sendable, CaseIterable {
    /// Messages cost CPU time, while faults and boots cost almost none.
    case simulator
    /// Boots and faults cost wall time, so many queues share each run.
    case real
    /// Processes of the embedded broker, which boot and elect so fast that short runs pay.
    case embedded
  }

  /// For messages, such as `the embedded broker`.
  package let name: String
  /// False for Stoat's own broker, whose results are no evidence about RabbitMQ.
  package var isRabbitMQ = true
  /// False for a cluster that belongs to somebody else.
  package var startsNodes = true
  /// Whether runs take virtual time. They then need no process, and repeat exactly.
  package var isVirtual = false
  package var costs = CostProfile.real
  /// The typical boot of three nodes on two cores.
  package var bootTime = Duration.seconds(2)
  /// The typical setup, recovery, drain and check of one run.
  package var runOverhead = Duration.seconds(3)
  /// The queue types that it has, but that a comparison includes only on request.
  package var optInTypes: [QueueKind] = []
  /// Its column of the catalogue of situations.
  package let coverage: SituationCatalogue.Target
  /// With default logging, a run reports these only if one of its steps waits for them.
  package var situationsSeenOnlyByTriggers: [SituationName] = []

  package static let rabbitMQ = SystemTraits(
    name: "RabbitMQ", bootTime: .seconds(20), runOverhead: .seconds(10), coverage: .rabbitMQ,
    situationsSeenOnlyByTriggers: [.snapshotTaken, .snapshotInstalled])

  package static let attached = SystemTraits(
    name: "an attached cluster", startsNodes: false, coverage: .attached)

  package static let embedded = SystemTraits(
    name: "the embedded broker", isRabbitMQ: false, costs: .embedded, optInTypes: [.mirrored],
    coverage: .embedded,
    situationsSeenOnlyByTriggers: [.election, .electionWon, .snapshotTaken, .snapshotInstalled])

  package static let simulated = SystemTraits(
    name: "the simulator", isRabbitMQ: false, isVirtual: true, costs: .simulator,
    optInTypes: [.mirrored], coverage: .simulated)

  /// Whether Stoat starts RabbitMQ nodes, and so chooses their version and settings.
  package var startsRabbitMQ: Bool { isRabbitMQ && startsNodes }
}
