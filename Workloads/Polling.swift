import Harness

/// The parameters that workloads share for consumers that poll with basic.get.
enum Polling {
  static let parameters = [
    WorkloadParameter("getters-per-node", 1, in: 1...32, "basic.get consumers per node and queue"),
    .getPause,
    .hold(nanoseconds: 80_000_000),
  ]
}
