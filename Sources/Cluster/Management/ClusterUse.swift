import CanonicalJSON
import Environment
import Locks

/// The signs that somebody else uses an attached cluster.
struct ClusterUse {
  /// Whether this process has opened connections that the statistics may show late.
  static let hasOwnConnections = Lock(false)

  private let access: ClusterAccess
  /// The run ID, with which the names of the run's own queues end.
  private let token: String
  private var connections: [JSONValue] = []
  /// How many connections were opened while Stoat watched.
  private var opened = 0
  private var filledQueues: [String] = []

  /// Throws if there are clients, or messages in queues that are not the run's own. Call it while
  /// the run has no connections.
  static func checkUnused(_ access: ClusterAccess, token: String) async throws(SystemFailure) {
    var use = ClusterUse(access: access, token: token)
    try await use.watch()
    if use.signs.isEmpty { return }
    throw SystemFailure(
      .unavailable,
      "the cluster is in use: it has \(use.signs.joined(separator: " and ")). Faults would "
        + "interrupt its clients and can lose their messages; to accept that, pass --allow-in-use"
    )
  }

  private init(access: ClusterAccess, token: String) {
    self.access = access
    self.token = token
  }

  /// A short connection may never be listed, but the cluster counts it. Lists and counts lag, so
  /// the first period can still show the last connections of a run, and then later ones decide.
  /// Unless that was a run of this process, it may as well have been a rare client.
  private mutating func watch() async throws(SystemFailure) {
    var count = try await look()
    let periods = Self.hasOwnConnections.withLock { $0 } ? 2 : 6
    for period in 0..<periods where filledQueues.isEmpty {
      try? await Task.sleep(for: ClusterAccess.statisticsDelay)
      let before = count
      count = try await look()
      opened = max(0, count - before)
      let isQuiet = connections.isEmpty && opened == 0
      if period == 0, isQuiet { return }
      if period > 0, !isQuiet { return }
    }
  }

  /// Returns how many connections the nodes have accepted since they started.
  private mutating func look() async throws(SystemFailure) -> Int {
    let queues = try await access.get("queues?\(ClusterAccess.directly)", timeout: .seconds(120))
    // A queue without a count may hold anything.
    filledQueues = queues.rows.filter { $0["messages"] != 0 }.compactMap { $0["name"]?.string }
      .filter { !$0.hasSuffix(token) }
    connections = try await access.get("connections?disable_stats=true").rows
    return try await access.get("overview")["churn_rates"]?["connection_created"]?.number ?? 0
  }

  private var signs: [String] {
    var signs: [String] = []
    if let example = connections.first {
      let name = example["name"]?.string ?? "one without a name"
      signs.append("other client connections (\(connections.count), such as \(name))")
    } else if opened > 0 {
      signs.append(
        "other client connections (\(opened) opened within "
          + "\(ClusterAccess.statisticsDelay.written))")
    }
    if let example = filledQueues.first {
      let hint =
        example.hasPrefix("stoat.") ? ", which stoat heal removes if a killed run left it" : ""
      signs.append(
        "other queues that are not empty (\(filledQueues.count), such as \(example)\(hint))")
    }
    return signs
  }
}
