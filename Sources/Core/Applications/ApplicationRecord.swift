package import CanonicalJSON
package import Environment
package import Harness
package import Operations

/// What the recording proxy saw of the programs besides history events: apps/record.json.
package struct ApplicationRecord: Hashable, Sendable, JSONRecord {
  /// One command.
  package struct Program: Hashable, Sendable, JSONRecord {
    package let command: String
    package var published = 0
    package var received = 0
    /// How often it resumed its work after a lost connection, channel or subscription.
    package var recoveries = 0
    package var longestRecovery = Duration.zero

    package init(_ command: String) { self.command = command }

    package static let codec = JSONCodec<Self>.object { field in
      var program = try Self(field("command", \.command, .string))
      program.published = try field("published", \.published, ApplicationRecord.count)
      program.received = try field("received", \.received, ApplicationRecord.count)
      program.recoveries = try field("recoveries", \.recoveries, .count)
      program.longestRecovery = try field("longest_recovery_ns", \.longestRecovery, .duration)
      return program
    }
  }

  /// Where the dead letters of one queue go.
  package struct Hop: Hashable, Sendable, JSONRecord {
    package let queue: QueueID
    package var targets: [QueueID]
    /// Whether the queue keeps a dead letter until its targets have confirmed it.
    package let isAtLeastOnce: Bool
    /// Why it may have other targets.
    package var doubt: String?
    /// Whether a shovel moves every message of the queue there.
    package var isShovel = false

    package init(queue: QueueID, targets: [QueueID], isAtLeastOnce: Bool, doubt: String?) {
      self.queue = queue
      self.targets = targets
      self.isAtLeastOnce = isAtLeastOnce
      self.doubt = doubt
    }

    private static let id = JSONCodec<QueueID>(
      write: { .integer(Int64($0.rawValue)) }, read: { QueueID(try $0.integer(in: 0...UInt32.max)) }
    )

    package static let codec = JSONCodec<Self>.object { field in
      var hop = try Self(
        queue: field("queue", \.queue, id), targets: field("targets", \.targets, .list(id)),
        isAtLeastOnce: field("at_least_once", \.isAtLeastOnce, .bool),
        doubt: field("doubt", \.doubt, .optional(.string), omitting: nil))
      hop.isShovel = try field("shovel", \.isShovel, .bool, omitting: false)
      return hop
    }
  }

  /// When a step killed or stopped a program.
  package struct Termination: Hashable, Sendable, JSONRecord {
    package let program: Int
    package let at: Instant

    package init(of program: Int, at: Instant) {
      self.program = program
      self.at = at
    }

    package static let codec = JSONCodec<Self>.object { field in
      try Self(of: field("program", \.program, .count), at: field("at_ns", \.at, instant))
    }
  }

  /// A protocol point that applies to a program.
  package struct PointOutcome: Hashable, Sendable, JSONRecord {
    package let point: ProtocolPoint
    package let program: Int
    /// Nil if it was not reached.
    package let at: Instant?

    package init(_ point: ProtocolPoint, of program: Int, at: Instant?) {
      self.point = point
      self.program = program
      self.at = at
    }

    package static let codec = JSONCodec<Self>.object { field in
      try Self(
        field("point", \.point, .choice), of: field("program", \.program, .count),
        at: field("at_ns", \.at, .optional(instant)))
    }
  }

  package static let path = "apps/record.json"

  /// Version 1 knows nothing of dead letters, and has shorter entries in apps/publishes.bin.
  /// Version 3 has more kinds of findings. Version 4 is that of a rehearsal, and version 5 adds the
  /// exit codes of its script. Version 6 has protocol points and IDs of work.
  package private(set) var version: Int64 = 6
  package var programs: [Program] = []
  /// For each client of the history, its program, `drain` or `helper`.
  package var owners: [Int] = []
  /// The clients that consume with automatic acks.
  package var automaticClients: [UInt32] = []
  /// Those that need no look at the whole history.
  package var findings: [ApplicationFinding] = []
  /// By `PublishFacts.route`: a hop for each queue on the way that has a dead-letter exchange.
  package var routes: [[Hop]] = []
  /// By queue: when it was declared, and when it got its last binding.
  package var declaredAt: [Instant] = []
  package var boundAt: [Instant] = []
  package var terminations: [Termination] = []
  package var points: [PointOutcome] = []
  /// Nil without patterns.
  package var work: WorkRecord?
  /// Nil unless the run is part of a rehearsal.
  package var migration: MigrationRecord? {
    didSet {
      guard let migration else { return }
      version = migration.executions.contains { $0.status != nil } ? 5 : 4
    }
  }

  package init() {}

  /// The owner of Stoat's own clients.
  package var drain: Int { programs.count }
  /// The owner of the clients of all setup, helper and check commands.
  package var helper: Int { programs.count + 1 }

  package static let codec: JSONCodec<Self> = JSONCodec { record in
    formats[Int(record.version) - 1].write(record)
  } read: { reader in
    let version = reader.value["version"]
    let number = (1...5).first { version == .integer(Int64($0)) } ?? 6
    return try formats[number - 1].read(reader)
  }

  /// Small enough to be added up.
  static let count = JSONCodec<Int>.integer(in: 0...1 << 40)

  static let instant = JSONCodec<Instant>(
    write: { .integer($0.nanoseconds) },
    read: { Instant(nanoseconds: try $0.integer(in: 0...Int64.max)) })

  private static let formats = [1, 2, 3, 4, 5, 6].map(format)

  private static func format(version: Int64) -> JSONCodec<Self> {
    .object(StoredFormat("stoat-application", version: version)) { field in
      let programs = JSONCodec<[Program]>.list(.record).requiring("1 to 16 programs") {
        (1...ApplicationPlan.mostPrograms).contains($0.count)
      }
      var record = Self()
      record.version = version
      record.programs = try field("programs", \.programs, programs)
      record.owners = try field("client_programs", \.owners, .list(.integer(in: 0...record.helper)))
      record.automaticClients = try field("auto_ack_clients", \.automaticClients, .list(.count))
      record.findings = try field("findings", \.findings, .list(.record))
      if version == 1 { return record }
      record.routes = try field("dead_letter_routes", \.routes, .list(.list(.record)))
      record.declaredAt = try field("queues_declared_ns", \.declaredAt, .list(instant))
      record.boundAt = try field("queues_bound_ns", \.boundAt, .list(instant))
      record.terminations = try field("terminations", \.terminations, .list(.record))
      if version > 3 { record.migration = try field("migration", \.migration, .optional(.record)) }
      if version < 6 { return record }
      record.points = try field("points", \.points, .list(.record))
      record.work = try field("work", \.work, .optional(.record))
      return record
    }
  }
}
