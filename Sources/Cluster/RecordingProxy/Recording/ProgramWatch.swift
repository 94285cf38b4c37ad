import Applications
import Environment
import Harness
import Operations

/// Whether one program resumes its work after each failure, and how soon.
struct ProgramWatch {
  /// Work that a failure can interrupt. All temporary queues count as one.
  enum Role: Hashable {
    case publishing
    case consuming(QueueID?)
    /// A subscription alone does not show that a consumer works.
    case acking
  }

  /// What a program has yet to recover from.
  struct Trouble {
    let kind: ApplicationFinding.Kind
    let since: Instant
    var text: String
    /// How long it may take beyond the progress deadline.
    var grace = Duration.zero
    var cause: ApplicationFinding.Cause?

    /// Whether it is the one to report: a certain one before a possible one, and then the older.
    func precedes(_ other: Trouble) -> Bool {
      let isCertain = kind != .unknownRecovery
      return isCertain == (other.kind != .unknownRecovery) ? since < other.since : isCertain
    }
  }

  /// A channel that has been silent for longer is idle, and need not be opened again.
  static let idleTime = Duration.seconds(5)

  /// Less than the time after which `BacklogAudit` has doubts, so that the load is extended first.
  static let ackPatience = Duration.seconds(4)

  var summary: ApplicationRecord.Program
  var connectedAt: Instant?
  var connections = 0
  /// Whether it has used a followed queue.
  var isWorking = false
  /// Whether it has asked for the messages of one.
  var isConsumer = false
  /// The queues to which it has published through the default exchange.
  var namedQueues: Set<QueueID> = []
  /// Whether it has subscribed to direct replies, and whether it has sent any.
  var callsDirectly = false
  var repliesDirectly = false
  /// Whether a step keeps it down or paused.
  var isInterrupted = false
  var hasExited = false
  var hasCrashed = false
  var unconfirmed = 0
  /// The time of its last publish or confirm.
  var lastProgress = Instant.zero
  var handling = MessageHandling()
  var flows = ProgramFlows()
  var deliveries = UnsettledDeliveries()
  private(set) var refusal: Refusal?
  private(set) var lastArrival: Instant?
  private var outage: Outage?

  private struct Outage {
    let since: Instant
    let cause: String
    /// One for each subscription to a followed queue, and at most one of each other role.
    var roles: [Role] = []
    /// Those that the program may have given up on purpose.
    var doubtful: Set<Role> = []
  }

  init(_ command: String) { summary = ApplicationRecord.Program(command) }

  mutating func interrupt(
    _ roles: [Role], because cause: String, isCertain: Bool = true, at now: Instant
  ) {
    if roles.isEmpty { return }
    if isCertain { flows.noteInterruption() }
    if outage?.roles == [.acking], !hasUnackedDelivery { outage = nil }
    var current = outage ?? Outage(since: now, cause: cause)
    let hasConsumed =
      handling.lastDelivery != nil && roles.contains { $0 != .publishing && $0 != .consuming(nil) }
    for role in roles + (hasConsumed ? [.acking] : []) {
      if case .consuming(_?) = role {} else { current.roles.removeAll { $0 == role } }
      current.roles.append(role)
      if isCertain { current.doubtful.remove(role) } else { current.doubtful.insert(role) }
    }
    outage = current
  }

  /// After a step has ended the program, it must take up again what it did before.
  mutating func expectRestart(because cause: String, at now: Instant) {
    if handling.lastDelivery != nil { interrupt([.acking], because: cause, at: now) }
    if let lastArrival, now - lastArrival < Self.idleTime {
      interrupt([.publishing], because: cause, at: now)
    }
  }

  mutating func note(_ new: Refusal) {
    guard var known = refusal else { return refusal = new }
    known.count += 1
    known.last = new.last
    known.text = new.text
    known.cause = new.cause
    known.endsWithPublish = new.endsWithPublish
    refusal = known
  }

  /// A publish was confirmed, or sent to a queue without confirms.
  mutating func noteArrival(at now: Instant) {
    lastArrival = now
    if refusal?.endsWithPublish == true { refusal = nil }
    resume(.publishing, at: now)
  }

  mutating func noteSettlement(
    _ kind: SettlementKind, of queue: QueueID, at now: Instant, lastFault: Instant?
  ) {
    handling.settle(kind, of: queue, at: now, lastFault: lastFault)
    guard kind == .ack else { return }
    refusal = nil
    resume(.acking, at: now)
  }

  /// Whether the broker has refused it from the start.
  var isLockedOut: Bool {
    refusal?.isRepeated == true && lastArrival == nil && handling.lastAck == nil && !isWorking
  }

  private var hasUnackedDelivery: Bool {
    handling.lastDelivery ?? .zero > max(handling.lastAck ?? .zero, outage?.since ?? .zero)
  }

  /// Another of its consumers still gets the queue's messages.
  mutating func noteDelivery(_ role: Role) { outage?.doubtful.insert(role) }

  mutating func resume(_ role: Role, at now: Instant) {
    guard let index = outage?.roles.firstIndex(of: role) else { return }
    outage?.roles.remove(at: index)
    guard let ended = outage, ended.roles.isEmpty else { return }
    summary.recoveries += 1
    summary.longestRecovery = max(summary.longestRecovery, now - ended.since)
    outage = nil
  }

  /// Nil if it has recovered from everything. `lastAck` is that of any program, and `name` gives
  /// the name of a queue.
  func trouble(at now: Instant, lastAck: Instant, name: (QueueID) -> String) -> Trouble? {
    // A program may back off for long, so only work that it has done since ends a refusal.
    if let refusal, refusal.isRepeated,
      (now - refusal.last < Self.idleTime * 2 && !hasExited)
        || (lastArrival ?? .zero < refusal.last && !isConsumer)
    {
      return Trouble(kind: .refused, since: refusal.since, text: refusal.text)
    }
    if let outage, isStandby(after: outage), lastAck > outage.since { return nil }
    if let outage, outage.roles != [.acking] || connections == 0 {
      return trouble(after: outage)
    }
    let patience = max(Self.ackPatience, handling.longestWait * 2)
    if let stall = handling.stall(at: now, patience: patience) {
      let kind: ApplicationFinding.Kind =
        handling.lastAck == nil ? .neverConsumed : .neverConsumedAgain
      return Trouble(
        kind: stall.isCertain ? kind : .unknownRecovery, since: stall.since,
        text: "it received messages from \(name(stall.queue)), but acked none after "
          + stall.since.inSeconds, grace: handling.longestWait * 3, cause: .missingAcks)
    }
    // A consumer that gets nothing while another one works is a standby.
    if let outage, hasUnackedDelivery || lastAck <= outage.since {
      return Trouble(
        kind: .unknownRecovery, since: outage.since,
        text: "at \(outage.since.inSeconds), \(outage.cause); it has acked nothing since")
    }
    guard unconfirmed > 0, now - lastProgress > Self.idleTime else { return nil }
    return Trouble(
      kind: .stalled, since: lastProgress,
      text: "it had waited for a confirm since \(lastProgress.inSeconds)")
  }

  /// Whether it is a worker that has subscribed again, and has had nothing to handle since.
  private func isStandby(after outage: Outage) -> Bool {
    guard let lastDelivery = handling.lastDelivery, let lastArrival else { return false }
    return connections > 0 && connectedAt ?? .zero > outage.since && lastDelivery <= outage.since
      && lastArrival <= outage.since && lastArrival - lastDelivery < .seconds(1)
      && outage.roles.contains(.acking)
      && outage.roles.allSatisfy { [.acking, .publishing].contains($0) }
  }

  private func trouble(after outage: Outage) -> Trouble {
    let isConnected = connections > 0 || connectedAt ?? .zero > outage.since
    // A program that has reconnected may have nothing more to send or to ack.
    let certain = outage.roles.filter { role in
      let isOptional = role == .publishing || role == .acking
      return !outage.doubtful.contains(role) && !(isOptional && connectedAt ?? .zero > outage.since)
    }
    let kind: ApplicationFinding.Kind =
      if certain.isEmpty { .unknownRecovery } else if !isConnected {
        .neverReconnected
      } else if certain.allSatisfy({ $0 == .publishing }) { .stalled } else { .neverConsumedAgain }
    return Trouble(
      kind: kind, since: outage.since, text: "at \(outage.since.inSeconds), \(outage.cause)")
  }
}
