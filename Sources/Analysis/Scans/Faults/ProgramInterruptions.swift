import Environment
import Harness
import Operations

/// The faults that tested an application although no message passed: they took its connection, or
/// kept its publisher from sending. That counts only if the application had messages afterwards.
struct ProgramInterruptions: Sendable {
  private struct Fault {
    let beganAt: Instant
    /// Nil while it has interrupted no client.
    var queue: QueueID?
  }

  private let clients: [ClientID: ClientDescription]
  private var sessions: [(id: SessionID, client: ClientDescription)] = []
  private var faults: [FaultID: Fault] = [:]
  private var active: [FaultID] = []
  /// The queue of a publisher that has lost its session, until any publisher sends again.
  private var blocked: QueueID?
  private var lastMessage = Instant.zero
  private var isOver = false

  init(_ header: HistoryHeader) {
    clients = Dictionary(header.clients.map { ($0.id, $0) }) { first, _ in first }
  }

  mutating func observe(_ timed: TimedEvent) {
    if isOver { return }
    switch timed.event {
    case .invoked(let invocation):
      guard case .publish = invocation.action else { return }
      lastMessage = timed.at
      blocked = nil
    case .delivered, .completed(_, .ok(.message)): lastMessage = timed.at
    case .sessionOpened(let opening):
      if let client = clients[opening.client] { sessions.append((opening.session, client)) }
    case .sessionLost(let id, _):
      guard let index = sessions.lastIndex(where: { $0.id == id }) else { return }
      let client = sessions.remove(at: index).client
      // Before the first fault, a program closes its channels for its own reasons.
      if client.role == .publisher, !active.isEmpty { blocked = client.queue }
      for fault in active { faults[fault]?.queue = client.queue }
    case .fault(let event) where event.stage == .began:
      guard let kind = FaultKind(rawValue: event.name), !kind.isRestoring else { return }
      let reached = sessions.first {
        kind.affectsOnlyClients && (event.nodes.isEmpty || event.nodes.contains($0.client.node))
      }
      faults[event.fault] = Fault(beganAt: timed.at, queue: reached?.client.queue ?? blocked)
      active.append(event.fault)
    case .phase(.recovery): isOver = true
    default: break
    }
  }

  mutating func end(_ fault: FaultID) { active.removeAll { $0 == fault } }

  /// An interruption counts as one publish, for a fault that met nothing else.
  func added(to traffic: FaultTraffic) -> FaultTraffic {
    guard let fault = faults[traffic.fault], lastMessage > fault.beganAt,
      traffic.queues.allSatisfy({ $0.publishes + $0.deliveries == 0 }),
      let index = traffic.queues.firstIndex(where: { $0.queue == fault.queue })
    else { return traffic }
    var met = traffic
    met.queues[index].publishes = 1
    return met
  }
}
