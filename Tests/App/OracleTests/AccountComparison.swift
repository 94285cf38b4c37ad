import AMQP
import AMQPServer
import ClientLogic
import Environment
import Harness
import Operations
import Workloads

@testable import Broker
@testable import Simulator

/// Compares the accounts of a run with the oracle, by message and queue:
/// lost ⊆ true losses ⊆ lost ∪ unaccounted ∪ undecided.
struct AccountComparison {
  /// The true losses that earlier rules of the checkers overlooked, and the rest.
  enum LossKind: String, CaseIterable {
    case lateConfirm = "confirmed after more than 20 s"
    case churned = "in a churned queue"
    case routed = "in a bound queue"
    case other = "other"
  }

  /// Why a true loss need not be lost or unaccounted.
  enum Exception: Hashable {
    /// The account calls it dropped, and that drop was due.
    case dueRemoval(Oracle.Removal)
    /// One copy of a routed message is undecided, and clients could not rely on its binding.
    case changedBinding
    /// One copy of a routed message is undecided, and its classic queue's node did stop while it
    /// held the copy.
    case stoppedNode
  }

  /// One message in one queue, as an account names it.
  private struct Key: Hashable {
    var queue: QueueID
    var destination: QueueAccount.Destination
    var message: MessageID

    init(_ queue: QueueID, _ destination: QueueAccount.Destination, _ message: MessageID) {
      self.queue = queue
      self.destination = destination
      // Histories do not record the client numbers that churning and routing clients put in bodies.
      let client: UInt32 =
        switch destination {
        case .own: message.client.rawValue
        case .churned: 0
        case .bound: message.client.rawValue & ~(1 << 31)
        }
      self.message = MessageID(client: ClientID(client), sequence: message.sequence)
    }
  }

  private struct Copy {
    var queue: String
    var key: Key
    var fate: Oracle.Fate
  }

  private(set) var disagreements: [String] = []
  /// The true losses to which no exception applies.
  private(set) var losses: [LossKind: Int] = [:]
  private(set) var exceptions: [Exception: Int] = [:]
  private(set) var confirmed = 0
  private let oracle: Oracle
  private let fanOut: FanOutCopies?
  private let firstFault: Instant?
  /// The entries that have not been compared yet.
  private var placements: [Key: QueueAccount.Placement] = [:]
  private var undecided: Set<Key> = []
  /// By routed message, whose destination is left out.
  private var routed: [Key: [Key]] = [:]

  init(_ accounts: [QueueAccount], with oracle: Oracle, plan: TestPlan, firstFault: Instant?) {
    self.oracle = oracle
    self.firstFault = firstFault
    fanOut = FanOutCopies(plan.clients ?? [])
    for account in accounts {
      undecided.formUnion(account.undecided.map { Key(account.queue, $0.destination, $0.message) })
      for entry in account.missing {
        let key = Key(account.queue, entry.destination, entry.message)
        if placements.updateValue(entry.placement, forKey: key) != nil {
          disagreements.append("\(Self.name(key)) has two entries")
        }
        if case .bound = key.destination {
          routed[Key(key.queue, .bound(number: 0), key.message), default: []].append(key)
        }
      }
    }
    for (id, publish) in oracle.confirmed { compare(id, publish) }
    disagreements += placements.filter { $0.value == .lost }
      .map { "\(Self.name($0.key)) is lost, but was not confirmed or not owed" }.sorted()
  }

  private mutating func compare(_ id: MessageID, _ publish: RunRecord.Publish) {
    confirmed += 1
    let copies = oracle.queues(owing: publish).compactMap { queue in
      key(of: id, in: queue).map {
        Copy(queue: queue, key: $0, fate: oracle.fate(of: id, publish, in: queue))
      }
    }
    let exchange = publish.message.exchange
    let isRouted = !exchange.isEmpty && exchange != FanOutExchange.name
    if isRouted, copies.allSatisfy({ $0.fate == .lost }) {
      return compareEverywhere(id, publish, copies)
    }
    for copy in copies {
      let placement = placements.removeValue(forKey: copy.key)
      switch (copy.fate, placement) {
      case (.lost, .lost?), (.lost, .unaccounted?): count(publish, in: copy.key.destination)
      case (.lost, _):
        if let exception = exception(for: id, publish, in: copy.queue, placement, isRouted) {
          exceptions[exception, default: 0] += 1
        } else {
          count(publish, in: copy.key.destination)
          disagree(id, publish, copy, placement)
        }
      case (_, .lost?): disagree(id, publish, copy, placement)
      default: break
      }
    }
  }

  /// A routed message that every queue lost may be listed under any queue that could have got it.
  private mutating func compareEverywhere(
    _ id: MessageID, _ publish: RunRecord.Publish, _ copies: [Copy]
  ) {
    let name = publish.message.exchange.split(separator: ".").dropLast().joined(separator: ".")
    guard let template = oracle.template(of: name) else {
      return disagreements.append("\(id) went to the unknown exchange \(publish.message.exchange)")
    }
    let key = Key(template.id, .bound(number: 0), id)
    let found = routed[key, default: []].compactMap { placements.removeValue(forKey: $0) }
    // The account may suppose that it went only to another queue, which was allowed to drop it.
    let isUndecided = copies.contains { undecided.contains($0.key) }
    if found.allSatisfy(\.isDropped), !found.isEmpty || isUndecided, !copies.isEmpty {
      let excused = copies.compactMap { exception(for: id, publish, in: $0.queue, nil, true) }
      if excused.count == copies.count { return exceptions[excused[0], default: 0] += 1 }
    }
    count(publish, in: key.destination)
    if found.allSatisfy(\.isDropped) || found.count(where: { $0 == .lost }) > max(1, copies.count) {
      disagree(id, publish, copies.first ?? Copy(queue: name, key: key, fate: .lost), found.first)
    }
  }

  private func exception(
    for id: MessageID, _ publish: RunRecord.Publish, in queue: String,
    _ placement: QueueAccount.Placement?, _ isRouted: Bool
  ) -> Exception? {
    var isBound = false
    if case .bound? = key(of: id, in: queue)?.destination { isBound = true }
    if placement?.isDropped == true || ((isRouted || isBound) && placement == nil) {
      let chain = sequence(first: queue) { oracle.deadLetterQueue(of: $0) }
      for link in chain {
        if let due = oracle.dueRemoval(of: id, publish, in: link) { return .dueRemoval(due) }
      }
    }
    guard isRouted, placement == nil, key(of: id, in: queue).map(undecided.contains) == true else {
      return nil
    }
    if oracle.trace(of: id, in: queue).wasOnStoppedNode { return .stoppedNode }
    // A change takes time to reach all nodes and their disks, and a fault can delay or undo it.
    let start = min(publish.sent, firstFault ?? publish.sent) + .seconds(-5)
    return oracle.isRouted(publish, to: queue, byBindingsBefore: start) ? nil : .changedBinding
  }

  private func key(of id: MessageID, in queue: String) -> Key? {
    guard let template = oracle.template(of: queue) else { return nil }
    if template.name == queue {
      return Key(template.id, .own, fanOut?.message(id, in: template.id) ?? id)
    }
    let parts = queue.split(separator: ".").suffix(2).map(String.init)
    guard let node = UInt32(parts[0].dropFirst()), let number = Int(parts[1]) else { return nil }
    let isBound = template.description.isRoutingTemplate
    return Key(
      template.id, isBound ? .bound(number: number) : .churned(node: NodeID(node), number: number),
      id)
  }

  private mutating func count(
    _ publish: RunRecord.Publish, in destination: QueueAccount.Destination
  ) {
    let kind: LossKind =
      switch destination {
      case .own where publish.isConfirmedLate: .lateConfirm
      case .churned: .churned
      case .bound where !publish.message.exchange.isEmpty: .routed
      case .own, .bound: .other
      }
    losses[kind, default: 0] += 1
  }

  private mutating func disagree(
    _ id: MessageID, _ publish: RunRecord.Publish, _ copy: Copy,
    _ placement: QueueAccount.Placement?
  ) {
    let chain = sequence(first: copy.queue) { [oracle] in oracle.deadLetterQueue(of: $0) }
    let traces = chain.map { [oracle] in "\($0): \(oracle.trace(of: id, in: $0).facts)" }
    disagreements.append(
      "\(Self.name(copy.key)) is \(copy.fate) for the oracle, and "
        + "\(placement.map { "\($0)" } ?? "not listed") in the account; sent at "
        + "\(publish.sent.words), confirmed at \((publish.confirmed ?? .zero).words), routed to "
        + "\(publish.routes.map(\.queue)); \(traces.joined(separator: "; "))")
  }

  private static func name(_ key: Key) -> String {
    "message \(key.message) of queue \(key.queue) (\(key.destination))"
  }
}

extension QueueAccount.Placement {
  fileprivate var isDropped: Bool {
    if case .dropped = self { true } else { false }
  }
}

extension RunRecord.Publish {
  fileprivate var isConfirmedLate: Bool { confirmed ?? .zero > sent + .seconds(20) }
}

extension RunRecord.Trace {
  fileprivate var facts: String {
    let flags = [
      (isTaken, "taken"), (isDiscarded, "discarded"), (isSettled, "settled by the broker"),
      (drop != nil, "dropped (\(drop.map { "\($0)" } ?? ""))"), (isHeld, "held at the end"),
      (wasOnStoppedNode, "held by a node that stopped"), (wasHeldAtDelete, "held at the delete"),
    ]
    return (["received \(receipts) times"] + flags.filter(\.0).map(\.1)).joined(separator: ", ")
  }
}
