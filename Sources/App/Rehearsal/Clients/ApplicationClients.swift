import AMQP
import Applications
import Environment
import Features
import Harness
import Locks
import NIOCore
import NIOPosix
import Operations
import RecordingProxy
import SystemControl

/// The user's programs as the clients of a rehearsal. A pause is SIGTERM and a new start.
///
/// Each copy of a message counts as one message, which any queue may deliver: a program may reject
/// it, and so send it on. Stoat's own consumers take what the programs leave.
final class ApplicationClients: RehearsalClients {
  private struct Source: Hashable {
    let program: Int
    let queue: MessageFlow.Place
    let isByName: Bool
  }

  /// Turns the proxy's traffic into events.
  private struct Translation {
    var routes: [Source: Int] = [:]
    var messages: [MessageID: (number: Int, queue: MessageFlow.Place)] = [:]
  }

  /// What tells the nodes of the new cluster from those of the old one.
  private static let newNodes: UInt32 = 100
  /// How long the programs run before the first step.
  private static let warmUp = Duration.seconds(5)

  private let programs: MigratingApplication
  private let leftovers: GeneratedClients
  private let clusters: ClusterAddresses
  private let recorder: RehearsalRecorder
  private let loops = MultiThreadedEventLoopGroup(numberOfThreads: 1)
  /// By program: the cluster that it uses, or nil while it is stopped.
  private let sides: Lock<[ClientOrders.Side?]>
  private let ended = Lock<Set<Int>>([])

  /// The output of the programs goes to `directory`.
  init(
    _ application: ApplicationPlan, of plan: TestPlan, release: BrokerRelease, in flow: MessageFlow,
    on clusters: ClusterAddresses, token: String, directory: String, recorder: RehearsalRecorder
  ) {
    let translation = SharedTranslation(flow: flow, recorder: recorder)
    (self.clusters, self.recorder) = (clusters, recorder)
    sides = Lock(application.commands.map { _ in .old })
    programs = MigratingApplication(
      application, of: plan, release: release, credentials: clusters.login, token: token,
      directory: directory, loop: loops.next(),
      endpoint: { node in
        let side: ClientOrders.Side = node.rawValue > Self.newNodes ? .new : .old
        return clusters.nodes(of: side)[Int(node.rawValue % Self.newNodes) - 1]
      }, report: translation.take)
    let load = GeneratedClients.Load(
      routes: [], consumed: flow.consumed, rate: 1, backlog: 0, redeclares: false,
      identify: translation.identify)
    leftovers = GeneratedClients(load, in: flow, on: clusters, recorder: recorder)
  }

  private func nodes(of side: ClientOrders.Side) -> [NodeID] {
    clusters.nodes(of: side).indices.map {
      NodeID(UInt32($0 + 1) + (side == .new ? Self.newNodes : 0))
    }
  }

  func serve() async { await leftovers.serve() }

  func start() async throws {
    try await programs.launch(on: nodes(of: .old))
    try await Task.sleep(for: Self.warmUp)
  }

  func obey(_ orders: ClientOrders) async throws {
    for (program, usage) in programs.usage.enumerated()
    where !ended.withLock({ $0.contains(program) }) {
      let isPaused =
        usage.consumed.contains { orders.pausedConsumers.contains($0.place) }
        || usage.named.contains { orders.pausedPublishers.contains($0.place) }
      let wanted = isPaused ? nil : usage.consumed.isEmpty ? orders.publishers : orders.consumers
      let current = sides.withLock { exchange(&$0[program], with: wanted) }
      if current == wanted { continue }
      if current != nil, await !programs.stop(program) {
        ended.withLock { _ = $0.insert(program) }
      } else if let wanted {
        try await programs.start(program, on: nodes(of: wanted))
      }
    }
  }

  func drain(after orders: ClientOrders) async throws {
    await programs.stopPublishers()
    // The programs get their backlog for as long as they work on it.
    let deadline = ContinuousClock.now + .seconds(300)
    while recorder.outstanding > 0, recorder.idleTime < .seconds(15), ContinuousClock.now < deadline
    {
      try await Task.sleep(for: .milliseconds(100))
    }
    let isCutShort = ContinuousClock.now >= deadline
    for finding in try await programs.finish(isCutShort: isCutShort) where finding.verdict != .valid
    {
      recorder.record(
        finding.verdict == .invalid ? .problem : .doubt,
        "program \(finding.program + 1): \(finding.kind.rawValue): \(finding.example)")
    }
    try await leftovers.drain(after: orders)
  }

  func close() async {
    leftovers.close()
    await programs.close()
    try? await loops.shutdownGracefully()
  }

  private final class SharedTranslation: Sendable {
    private let flow: MessageFlow
    private let recorder: RehearsalRecorder
    private let state = Lock(Translation())

    init(flow: MessageFlow, recorder: RehearsalRecorder) {
      (self.flow, self.recorder) = (flow, recorder)
    }

    func take(_ traffic: MigratingApplication.Traffic) {
      state.withLock { state in
        switch traffic {
        case .sent(let id, let queue, let program, let isByName):
          let source = Source(program: program, queue: queue.place, isByName: isByName)
          let name =
            (isByName ? "by name to " : "") + "\(queue.place.label) by program \(program + 1)"
          let route = state.routes[source] ?? recorder.addRoute(name, isByName: isByName, to: [])
          state.routes[source] = route
          state.messages[id] = (recorder.send(on: route), queue.place)
        case .confirmed(let id):
          if let message = state.messages[id] {
            recorder.record(.confirmed, message: message.number)
          }
        case .discarded(_, let queue) where flow.keepsRejections(of: queue.place): break
        case .acked(let id, let queue), .discarded(let id, let queue):
          guard let message = state.messages[id] else { return }
          recorder.record(.handled, queue.place.label, message: message.number)
        }
      }
    }

    /// A message has an ID for each queue that it was published to. This picks that of the queue
    /// itself, or else of the first that it was dead-lettered from, or of one that leads here.
    func identify(_ properties: BasicProperties, in place: MessageFlow.Place) -> Int? {
      let ids = MigratingApplication.ids(in: properties.headers)
      let copies = state.withLock { state in ids.compactMap { state.messages[$0] } }
      let origin = properties.headers?["x-first-death-queue"]?.text
      let copy =
        copies.first { $0.queue.name == origin } ?? copies.first { $0.queue == place }
        ?? copies.first {
          let route = MessageFlow.Route(vhost: $0.queue.vhost, exchange: "", key: $0.queue.name)
          return flow.destinations(of: route)?.contains(place) ?? true
        }
      return copy?.number
    }
  }
}

extension MigratingApplication.Queue {
  fileprivate var place: MessageFlow.Place { MessageFlow.Place(vhost: vhost, name: name) }
}
