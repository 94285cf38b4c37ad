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
  }

  /// A channel that has been silent for longer is idle, and need not be opened again.
  static let idleTime = Duration.seconds(5)

  var summary: ApplicationRecord.Program
  var connectedAt: Instant?
  var connections = 0
  /// Whether it has used a followed queue.
  var isWorking = false
  var hasExited = false
  var hasCrashed = false
  var unconfirmed = 0
  /// The time of its last publish or confirm.
  var lastProgress = Instant.zero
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
    var current = outage ?? Outage(since: now, cause: cause)
    for role in roles {
      if case .consuming(_?) = role {} else { current.roles.removeAll { $0 == role } }
      current.roles.append(role)
      if isCertain { current.doubtful.remove(role) } else { current.doubtful.insert(role) }
    }
    outage = current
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

  /// What it has yet to recover from; nil if nothing.
  func trouble(at now: Instant) -> (kind: ApplicationFinding.Kind, since: Instant, text: String)? {
    if let outage {
      let isConnected = connections > 0 || connectedAt ?? .zero > outage.since
      // A publisher that has reconnected may have nothing more to send.
      let certain = outage.roles.filter {
        !outage.doubtful.contains($0) && ($0 != .publishing || connectedAt ?? .zero <= outage.since)
      }
      let kind: ApplicationFinding.Kind =
        if certain.isEmpty { .unknownRecovery } else if !isConnected {
          .neverReconnected
        } else if certain == [.publishing] { .stalled } else { .neverConsumedAgain }
      return (kind, outage.since, "at \(outage.since.inSeconds), \(outage.cause)")
    }
    guard unconfirmed > 0, now - lastProgress > Self.idleTime else { return nil }
    return (.stalled, lastProgress, "it had waited for a confirm since \(lastProgress.inSeconds)")
  }
}
