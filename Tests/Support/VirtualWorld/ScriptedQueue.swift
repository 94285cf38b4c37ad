import DequeModule
import Operations

/// A message in a scripted queue.
struct QueuedMessage {
  var message: MessageID
  var isRedelivered = false
}

/// A publish that waits for replicas.
struct PendingPublish {
  var message: MessageID
  var confirm: () -> Void
}

/// A consumer of a scripted queue.
struct QueueConsumer {
  var session: ScriptedSession
  var incarnation: UInt32
  var prefetch: Int
}

/// What a session holds of one copy, by tag, oldest first.
struct Holder {
  var session: ScriptedSession
  var messages: [(tag: UInt64, message: QueuedMessage)] = []
}

/// One copy of a queue: its replicas, which hold the same, and who leads them. A mirrored queue has
/// one on each side of a partition.
final class QueueCopy {
  /// The replicas, oldest first; the first one leads.
  var members: [NodeID]
  var ready = Deque<QueuedMessage>()
  /// Sessions that hold something or did, in the order in which they began to.
  var holders: [Holder] = []
  var pending: [PendingPublish] = []
  var consumers: [QueueConsumer] = []
  /// What mirrors lack that joined later and were not brought up to date.
  var unmirrored: Set<MessageID> = []

  init(members: [NodeID]) {
    self.members = members
  }

  var leader: NodeID? { members.first }
  var unacknowledged: Int { holders.reduce(0) { $0 + $1.messages.count } }
  var depth: Int { ready.count + unacknowledged }

  private func place(of session: ScriptedSession) -> Int? {
    holders.firstIndex { $0.session === session }
  }

  /// How many messages a session holds.
  func count(heldBy session: ScriptedSession) -> Int {
    place(of: session).map { holders[$0].messages.count } ?? 0
  }

  /// Gives a message to a session under a tag.
  func hold(_ message: QueuedMessage, as tag: UInt64, by session: ScriptedSession) {
    if let place = place(of: session) {
      holders[place].messages.append((tag, message))
    } else {
      holders.append(Holder(session: session, messages: [(tag, message)]))
    }
  }

  /// Everything that is in it.
  var messages: Set<MessageID> {
    Set(ready.map(\.message) + holders.flatMap { $0.messages.map(\.message.message) })
  }

  /// Who leads now never had some of it.
  func forgetUnmirrored() {
    ready.removeAll { unmirrored.contains($0.message) }
    unmirrored = []
  }

  /// Gives back what a session holds, in front of everything else.
  func requeue(_ session: ScriptedSession) {
    consumers.removeAll { $0.session === session }
    guard let place = place(of: session) else { return }
    giveBack(holders.remove(at: place))
  }

  private func giveBack(_ holder: Holder) {
    for (_, message) in holder.messages.reversed() {
      ready.prepend(QueuedMessage(message: message.message, isRedelivered: true))
    }
  }

  /// What a session did with a tag; nil if it holds nothing by that name.
  func settle(_ tag: UInt64, of session: ScriptedSession, _ kind: SettlementKind) -> QueuedMessage?
  {
    guard let holder = place(of: session),
      let place = holders[holder].messages.firstIndex(where: { $0.tag == tag })
    else { return nil }
    let message = holders[holder].messages.remove(at: place).message
    if !kind.isFinal {
      ready.prepend(QueuedMessage(message: message.message, isRedelivered: true))
    }
    return message
  }

  /// A copy of what is replicated, for replicas that no longer see the leader: everything held
  /// becomes ready again.
  func split(members: [NodeID]) -> QueueCopy {
    let copy = QueueCopy(members: members)
    copy.ready = ready
    for holder in holders.reversed() { copy.giveBack(holder) }
    return copy
  }
}

/// A queue under test with all its copies.
final class ScriptedQueue {
  let name: String
  let kind: QueueKind
  var copies: [QueueCopy]
  var mirrors: String
  /// How many replicas a mirrored queue is to have.
  var replicas: Int

  init(name: String, kind: QueueKind, members: [NodeID]) {
    replicas = members.count
    self.name = name
    self.kind = kind
    copies = [QueueCopy(members: members)]
    mirrors = "all"
  }
}
