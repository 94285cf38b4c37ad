import Harness

/// The consumers that poll with basic.get, and the parameters that workloads share for them.
enum Polling {
  static let parameters = [
    WorkloadParameter("getters-per-node", 1, in: 1...32, "basic.get consumers per node and queue"),
    WorkloadParameter(
      "get-pause-ns", 50_000_000, in: 1_000_000...3_600_000_000_000,
      "pause after a basic.get that found the queue empty"),
    WorkloadParameter(
      "hold-ns", 80_000_000, in: 0...3_600_000_000_000, "consumer processing time per message"),
  ]

  static func consumers(_ settings: WorkloadSettings) -> ConsumerGroup {
    ConsumerGroup(
      perNode: settings["getters-per-node"],
      consumption: Consumption(
        supply: .get(pause: .nanoseconds(settings["get-pause-ns"])),
        hold: .nanoseconds(settings["hold-ns"])))
  }
}
