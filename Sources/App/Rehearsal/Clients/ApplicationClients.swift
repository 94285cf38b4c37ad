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
/// Stoat's own consumers take what the programs leave.
final class ApplicationClients: RehearsalClients {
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
    let translation = ApplicationTraffic(flow: flow, recorder: recorder)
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
}
