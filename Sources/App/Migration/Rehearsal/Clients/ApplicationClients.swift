import Applications
import Environment
import Harness
import Locks
import RecordingProxy

/// The user's programs as the clients of a rehearsal. A pause is SIGTERM and a new start.
final class ApplicationClients: RehearsalClients {
  /// How long the programs run before the first step.
  private static let warmUp = Duration.seconds(8)

  private let host: ApplicationHost
  private let clusters: RehearsalClusters
  private let recoveryTime: Duration
  /// By program: the cluster that it uses, or nil while it is stopped.
  private let sides: Lock<[ClientOrders.Side?]>
  private let ended = Lock<Set<Int>>([])

  init(_ host: ApplicationHost, on clusters: RehearsalClusters, plan: TestPlan) {
    self.host = host
    self.clusters = clusters
    recoveryTime = LivenessPlan(plan).progressDeadline + LivenessPlan.margin
    sides = Lock(host.usage.map { _ in .old })
  }

  func start() async throws { try await Task.sleep(for: Self.warmUp) }

  func obey(_ orders: ClientOrders) async throws {
    for (program, usage) in host.usage.enumerated()
    where !ended.withLock({ $0.contains(program) }) {
      let isPaused =
        usage.consumed.contains(where: orders.pausedConsumers.contains)
        || usage.named.contains(where: orders.pausedPublishers.contains)
      let wanted = isPaused ? nil : usage.consumed.isEmpty ? orders.publishers : orders.consumers
      let current = sides.withLock { exchange(&$0[program], with: wanted) }
      if current == wanted { continue }
      if current != nil, await !host.stop(program: program) {
        ended.withLock { _ = $0.insert(program) }
      } else if let wanted {
        try await host.start(program: program, on: clusters.nodes(of: wanted))
      }
    }
    noteSeparatedCallers()
  }

  /// A direct reply cannot reach another cluster, and the proxy does not follow replies.
  private func noteSeparatedCallers() {
    let (sides, (callers, responders)) = (sides.withLock { $0 }, host.directReplies)
    let used = responders.compactMap { sides[$0] }
    let separated = callers.filter { caller in
      sides[caller].map { own in used.contains { $0 != own } } == true
    }
    host.note { record, _ in
      record.separatedCallers = (record.separatedCallers + separated).uniqued()
    }
  }

  func awaitRecovery() async throws {
    let deadline = ContinuousClock.now + recoveryTime
    while host.pendingRecovery != nil, ContinuousClock.now < deadline {
      try await Task.sleep(for: .milliseconds(250))
    }
  }

  func finish(after orders: ClientOrders) async throws {
    try await obey(ClientOrders(consumers: orders.finalSide, publishers: orders.publishers))
  }

  // The host runs and stops the programs.
  func serve() {}
  func beginStep() {}
  func close() {}
}
