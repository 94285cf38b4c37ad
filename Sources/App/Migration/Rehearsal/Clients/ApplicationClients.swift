import Applications
import Environment
import Harness
import Locks
import RecordingProxy

/// The user's programs as the clients of a rehearsal. A pause is SIGTERM and a new start.
final class ApplicationClients: RehearsalClients {
  /// How long the programs run before the first step.
  private static let warmUp = Duration.seconds(8)
  /// How long a pause waits for a slow publisher.
  private static let maxBacklogTime = Duration.seconds(10)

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

  /// Consumers stop first, so that the publishers leave a backlog for the script to move.
  func obey(_ orders: ClientOrders) async throws {
    let usage = host.usage
    let wanted = usage.map { consumed, named -> ClientOrders.Side? in
      let isPaused =
        consumed.contains(where: orders.pausedConsumers.contains)
        || named.contains(where: orders.pausedPublishers.contains)
      return isPaused ? nil : consumed.isEmpty ? orders.publishers : orders.consumers
    }
    let pausing = usage.indices.filter { program in
      usage[program].consumed.contains { orders.side(ofConsumer: $0) == nil }
        && sides.withLock { $0[program] } != nil
    }
    for program in pausing { try await move(program, to: wanted[program]) }
    if !pausing.isEmpty { try await awaitBacklog() }
    for program in usage.indices { try await move(program, to: wanted[program]) }
    noteSeparatedCallers()
  }

  /// Stops a program, and starts it again unless `side` is nil or it had ended by itself.
  private func move(_ program: Int, to side: ClientOrders.Side?) async throws {
    let current = sides.withLock { exchange(&$0[program], with: side) }
    if current == side || ended.withLock({ $0.contains(program) }) { return }
    if current != nil, await !host.stop(program: program) {
      ended.withLock { _ = $0.insert(program) }
    } else if let side {
      try await host.start(program: program, on: clusters.nodes(of: side))
    }
  }

  private func awaitBacklog() async throws {
    let before = host.publishCount
    let deadline = ContinuousClock.now + Self.maxBacklogTime
    var hasPublished = false
    // The second after a publish also brings its confirm.
    while !hasPublished, ContinuousClock.now < deadline {
      hasPublished = host.publishCount > before
      try await Task.sleep(for: hasPublished ? .seconds(1) : .milliseconds(100))
    }
    host.note { record, now in record.pauses.append(now) }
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
