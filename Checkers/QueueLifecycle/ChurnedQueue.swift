import Environment
import Operations

/// What a history says of one churned queue.
struct ChurnedQueue: Sendable {
  /// What the audit found.
  enum Audit: Hashable, Sendable {
    /// Nothing yet.
    case pending
    /// The broker returned the first probe that it answered.
    case absent
    /// The broker confirmed a probe.
    case present
    /// A get found the queue empty after a probe had come back, which is behind all else.
    case emptied
  }

  let node: NodeID
  let number: Int
  let began: Instant
  private(set) var isDurable = false
  /// When a declare succeeded.
  private(set) var declared: Instant?
  /// When a delete before the audit succeeded.
  private(set) var deleted: Instant?
  /// Whether a delete before the audit may have been sent.
  private(set) var mayBeDeleted = false
  /// The messages that were confirmed before the audit, in order.
  private(set) var confirmed: [Int] = []
  private(set) var audit = Audit.pending
  /// When the audit last learnt something.
  private(set) var audited = Instant.zero
  /// Whether a get was indeterminate, so that it may have taken any message.
  private(set) var mayHideMessages = false
  /// When an operation was last indeterminate, so that its client may have lost the connection.
  private(set) var lastIndeterminate: Instant?
  /// How many messages from before the audit it received.
  private(set) var leftovers = 0
  /// When each publish or probe that may have reached the queue was invoked.
  private(set) var published: [Int: Instant] = [:]
  private var probes: Set<Int> = []
  private var confirmedProbes: [Int] = []
  /// The messages and probes that the audit received, and when it first received each.
  private var received: Set<Int> = []
  private var receipts: [(message: Int, at: Instant)] = []
  private var isProbeReceived = false

  init(node: NodeID, number: Int, began: Instant) {
    self.node = node
    self.number = number
    self.began = began
  }

  /// The confirmed messages that the audit did not receive.
  var missing: [Int] { confirmed.filter { !received.contains($0) } }

  /// The confirmed probes that the audit did not receive.
  var missingProbes: [Int] { confirmedProbes.filter { !received.contains($0) } }

  /// How many messages can have joined the queue behind this one.
  func successors(of message: Int) -> Int { published.count { $0.key > message } }

  /// How many messages have certainly joined the queue behind this one.
  func certainSuccessors(of message: Int) -> Int {
    Set(confirmed + confirmedProbes + receipts.map(\.message)).count { $0 > message }
  }

  /// Whether the audit received a confirmed message that was published before this one.
  func keptPredecessor(of message: Int) -> Bool {
    confirmed.contains { $0 < message && received.contains($0) }
  }

  /// The time from a message's publish until the audit had read past its place in the queue.
  func longestStay(of message: Int) -> Duration {
    let passed = receipts.first { $0.message > message }?.at ?? audited
    return passed - (published[message] ?? began)
  }

  mutating func observe(_ operation: ChurnOperation, at now: Instant) {
    if operation.stage == .invoke, let message = operation.message { published[message] = now }
    if operation.stage == .fail, let message = operation.message { published[message] = nil }
    if operation.stage == .info { lastIndeterminate = now }
    switch (operation.function, operation.stage) {
    case (.declare, .ok), (.declareTransient, .ok):
      isDurable = operation.function == .declare
      declared = now
    case (.publish, .ok):
      if let message = operation.message { confirmed.append(message) }
    case (.delete, let stage) where probes.isEmpty:
      mayBeDeleted = stage != .fail
      if stage == .ok { deleted = now }
    case (.probe, .invoke):
      if let message = operation.message { probes.insert(message) }
    case (.probe, .returned) where audit == .pending: learn(.absent, at: now)
    case (.probe, .ok):
      if let message = operation.message { confirmedProbes.append(message) }
      if audit != .emptied { learn(.present, at: now) }
    case (.get, .ok): receive(operation.message, at: now)
    case (.get, .info): mayHideMessages = true
    case (.get, .empty) where isProbeReceived: learn(.emptied, at: now)
    default: break
    }
  }

  private mutating func learn(_ found: Audit, at now: Instant) {
    audit = found
    audited = now
  }

  private mutating func receive(_ message: Int?, at now: Instant) {
    guard let message else { return }
    audited = now
    guard received.insert(message).inserted else { return }
    receipts.append((message, now))
    if probes.contains(message) { isProbeReceived = true } else { leftovers += 1 }
  }
}
