package import CanonicalJSON
package import Environment

/// What the script of a rehearsal did, and what it left: a part of apps/record.json.
package struct MigrationRecord: Hashable, Sendable, JSONRecord {
  /// The beginning of a step. The way back has names such as `undo carry`.
  package struct Step: Hashable, Sendable, JSONRecord {
    package let name: String
    package let at: Instant

    package init(_ name: String, at: Instant) {
      self.name = name
      self.at = at
    }

    package static let codec = JSONCodec<Self>.object { field in
      try Self(field("name", \.name, .string), at: field("at_ns", \.at, ApplicationRecord.instant))
    }
  }

  /// One execution of the script.
  package struct Execution: Hashable, Sendable, JSONRecord {
    /// The exit code that a rehearsal asks for when `--accept` would override a stop.
    package static let acceptStatus = 4

    package let isWayBack: Bool
    package let lastStep: String
    /// Its last line of output; nil if it exited with 0.
    package let error: String?
    /// The exit code of a failure; nil for a script of 0.4.0 or earlier, and in version 4.
    package let status: Int?

    package init(isWayBack: Bool, lastStep: String, error: String?, status: Int? = nil) {
      self.isWayBack = isWayBack
      self.lastStep = lastStep
      self.error = error
      self.status = status
    }

    /// Whether the script stopped at findings that its option `--accept` overrides.
    package var offersAcceptance: Bool {
      status.map { $0 == Self.acceptStatus } ?? (error?.hasSuffix("--accept") == true)
    }

    package static let codec = JSONCodec<Self>.object { field in
      try Self(
        isWayBack: field("way_back", \.isWayBack, .bool),
        lastStep: field("last_step", \.lastStep, .string),
        error: field("error", \.error, .optional(.string), omitting: nil),
        status: field("exit_code", \.status, .optional(.integer(in: 1...255)), omitting: nil))
    }
  }

  /// The type of a queue after the last step, as the nodes list it.
  package struct Queue: Hashable, Sendable, JSONRecord {
    package let name: String
    /// Nil for a holding queue, which must be gone.
    package let expected: String?
    /// Nil if it does not exist.
    package let found: String?

    package init(_ name: String, expected: String?, found: String?) {
      self.name = name
      self.expected = expected
      self.found = found
    }

    package static let codec = JSONCodec<Self>.object { field in
      try Self(
        field("name", \.name, .string),
        expected: field("expected", \.expected, .optional(.string), omitting: nil),
        found: field("found", \.found, .optional(.string), omitting: nil))
    }
  }

  /// Whether Stoat's generated clients take the place of programs.
  package let hasOwnClients: Bool
  /// The entries of `--accept`.
  package let accepted: [String]
  package var steps: [Step] = []
  /// When Stoat began to stop the clients.
  package var endedAt: Instant?
  package var executions: [Execution] = []
  /// Empty if the script failed.
  package var queues: [Queue] = []
  /// The bindings and settings that the script should have kept or made, and has not.
  package var differences: [String] = []
  /// The settings that have changed, and that the user's own files may have changed on purpose.
  package var changes: [String] = []
  /// The queues that delivered a generated message with another body or other properties.
  package var alteringQueues: [String] = []
  /// The programs that used direct reply-to while its responders were on the other cluster.
  package var separatedCallers: [Int] = []
  /// The times at which consuming programs had stopped for the script.
  package var pauses: [Instant] = []
  /// The generated clients that the cluster did not serve after the last step.
  package var unservedClients: [String] = []
  /// The size of all publishes with their properties, which bounds what any queue has held.
  package var publishedBytes = 0
  /// Why Stoat could not finish the run.
  package private(set) var interruption: String?

  package init(hasOwnClients: Bool, accepted: [String]) {
    self.hasOwnClients = hasOwnClients
    self.accepted = accepted
  }

  /// `isRejection` says that an upgraded node has refused its configuration, which fails the step.
  package mutating func interrupt(by reason: String, isRejection: Bool) {
    interruption = reason
    guard isRejection, let step = steps.last else { return }
    executions.append(Execution(isWayBack: false, lastStep: step.name, error: reason))
  }

  /// The last execution in each direction, if it stopped.
  package var failures: [Execution] {
    [false, true].compactMap { isWayBack in executions.last { $0.isWayBack == isWayBack } }
      .filter { $0.error != nil }
  }

  /// The executions that stopped, and that another one in the same direction continued.
  package var resumed: [Execution] {
    zip(executions, executions.dropFirst()).filter { $0.isWayBack == $1.isWayBack }.map(\.0)
  }

  package static let codec = JSONCodec<Self>.object { field in
    var record = try Self(
      hasOwnClients: field("own_clients", \.hasOwnClients, .bool),
      accepted: field("accepted", \.accepted, .list(.string)))
    record.steps = try field("steps", \.steps, .list(.record))
    record.endedAt = try field(
      "ended_ns", \.endedAt, .optional(ApplicationRecord.instant), omitting: nil)
    record.executions = try field("executions", \.executions, .list(.record))
    record.queues = try field("queues", \.queues, .list(.record))
    record.differences = try field("differences", \.differences, .list(.string))
    record.changes = try field("changes", \.changes, .list(.string))
    record.alteringQueues = try field("altering_queues", \.alteringQueues, .list(.string))
    record.separatedCallers = try field(
      "separated_callers", \.separatedCallers, .list(.count), omitting: [])
    record.pauses = try field("pauses_ns", \.pauses, .list(ApplicationRecord.instant), omitting: [])
    record.unservedClients = try field(
      "unserved_clients", \.unservedClients, .list(.string), omitting: [])
    record.publishedBytes = try field("published_bytes", \.publishedBytes, .count, omitting: 0)
    record.interruption = try field(
      "interruption", \.interruption, .optional(.string), omitting: nil)
    return record
  }
}
