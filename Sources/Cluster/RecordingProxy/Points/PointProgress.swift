import Applications
import Environment
import Harness

/// What a frame does, as far as a protocol point can wait for it.
enum ProtocolStep {
  case publish, publishWithConfirms, confirm, delivery, ack
  /// A declaration, a binding or a subscription.
  case setup
}

extension ProtocolPoint {
  /// The steps at which it fires.
  var steps: Set<ProtocolStep> {
    switch self {
    case .killAtPublish, .losePublish: [.publish, .publishWithConfirms]
    case .nackPublish: [.publishWithConfirms]
    case .loseConfirm: [.confirm]
    case .killAfterDelivery, .loseDelivery: [.delivery]
    case .killAfterAck, .loseAck: [.ack]
    case .resetDeclare, .refuseConnections: [.publish, .publishWithConfirms, .delivery]
    }
  }

  var kills: Bool { [.killAtPublish, .killAfterAck, .killAfterDelivery].contains(self) }
}

/// Which protocol points the programs have met, and the one that is next.
struct PointProgress {
  /// One point of one program.
  struct Aim: Hashable {
    let point: ProtocolPoint
    let program: Int
  }

  /// The point that has fired last.
  struct Firing {
    let aim: Aim
    let at: Instant
    /// Whether it has lost a connection, and acts again when the program reconnects.
    var awaitsReconnect: Bool
    /// Whether the point has to fire once more. The ack before a kill first arrives, and is then
    /// lost.
    var isFirstOfTwo = false
    var refusesUntil = Instant.zero
    /// When the program last worked or subscribed.
    var lastWork = Instant.zero
  }

  private static let refusalTime = Duration.seconds(3)

  /// What the schedule asks for.
  var planned: [Aim] = []
  /// The first of them that a frame meets fires.
  var armed: [Aim] = []
  var firing: Firing?
  /// The points that have turned out not to apply.
  var exempt: Set<Aim> = []
  var reached: [Aim: Instant] = [:]
  private var halfDone: Set<Aim> = []
  /// By program: its steps with followed queues, and those with others.
  private var followed: [Int: Set<ProtocolStep>] = [:]
  private var others: [Int: Set<ProtocolStep>] = [:]

  /// A framework's own temporary queues count only for a program that has nothing else.
  func applies(_ aim: Aim) -> Bool {
    !exempt.contains(aim)
      && !aim.point.steps.isDisjoint(with: followed[aim.program] ?? others[aim.program] ?? [])
  }

  /// Returns the point that fires at this step.
  mutating func meet(_ step: ProtocolStep, of program: Int, isFollowed: Bool, at now: Instant)
    -> ProtocolPoint?
  {
    if step == .setup {
      guard let aim = firing?.aim, aim.program == program, aim.point == .resetDeclare,
        firing?.awaitsReconnect == true
      else { return nil }
      firing = Firing(aim: aim, at: now, awaitsReconnect: false)
      reached[aim] = reached[aim] ?? now
      return aim.point
    }
    if isFollowed {
      followed[program, default: []].insert(step)
    } else {
      others[program, default: []].insert(step)
      if followed[program] != nil { return nil }
    }
    noteWork(of: program, at: now)
    guard let aim = armed.first(where: { $0.program == program && $0.point.steps.contains(step) })
    else { return nil }
    armed = []
    let awaitsReconnect = aim.point == .resetDeclare || aim.point == .refuseConnections
    firing = Firing(aim: aim, at: now, awaitsReconnect: awaitsReconnect)
    let isFirstOfTwo = aim.point == .killAfterAck && halfDone.remove(aim) == nil
    if isFirstOfTwo { halfDone.insert(aim) }
    firing?.isFirstOfTwo = isFirstOfTwo
    if !awaitsReconnect, !isFirstOfTwo { reached[aim] = reached[aim] ?? now }
    return aim.point
  }

  mutating func noteWork(of program: Int, at now: Instant) {
    if firing?.aim.program == program { firing?.lastWork = now }
  }

  /// Whether the program cannot reach the broker now.
  func isRefusing(_ program: Int, at now: Instant) -> Bool {
    guard let firing, firing.aim == Aim(point: .refuseConnections, program: program) else {
      return false
    }
    return firing.awaitsReconnect || now < firing.refusesUntil
  }

  /// Whether a new connection is refused. The time counts from the first attempt, so that no delay
  /// between attempts can miss it.
  mutating func refusesAttempt(of program: Int, at now: Instant) -> Bool {
    guard isRefusing(program, at: now), let aim = firing?.aim else { return false }
    if firing?.awaitsReconnect == true {
      firing = Firing(aim: aim, at: now, awaitsReconnect: false)
      firing?.refusesUntil = now + Self.refusalTime
      reached[aim] = reached[aim] ?? now
    }
    return true
  }

  var outcomes: [ApplicationRecord.PointOutcome] {
    planned.uniqued().filter { reached[$0] != nil || applies($0) }.map {
      ApplicationRecord.PointOutcome($0.point, of: $0.program, at: reached[$0])
    }
  }
}
