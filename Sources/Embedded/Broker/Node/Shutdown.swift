import Environment

/// The progress of a graceful shutdown.
struct Shutdown: Sendable {
  /// How long a node may take to hand over what it leads.
  private static let handoverTime = Duration.seconds(2)

  /// The request to answer once the journal is sealed; nil while the node runs normally.
  private(set) var request: ControlNumber?
  private var deadline = Instant.never

  var hasBegun: Bool { request != nil }

  mutating func begin(_ request: ControlNumber, at now: Instant) {
    precondition(!hasBegun, "a node shuts down once")
    self.request = request
    deadline = now + Self.handoverTime
  }

  /// Whether the handover has taken too long.
  func isOverdue(at now: Instant) -> Bool { now >= deadline }

  mutating func endHandover() {
    precondition(hasBegun, "no shutdown was requested")
    deadline = .never
  }
}
