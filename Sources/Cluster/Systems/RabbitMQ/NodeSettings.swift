import Environment

/// The settings that decide how a running node behaves in a partition, as the node reports them.
struct NodeSettings: Hashable, Sendable {
  /// `cluster_partition_handling` as an Erlang term.
  let partitionHandling: String
  let netTickSeconds: Int64

  /// The Erlang expression that asks for them, one a line.
  static let expression = """
    Tick = case net_kernel:get_net_ticktime() of {ongoing_change_to, T1} -> T1; T2 -> T2 end,
    iolist_to_binary(io_lib:format("~w~n~w~n~w~n", [
      application:get_env(rabbit, cluster_partition_handling, none), Tick,
      (catch mnesia:system_info(is_running)) =:= yes]))
    """

  /// Reads the answer of the node called `node`. Throws unless it has the planned settings.
  init(
    _ lines: [String], of node: String, partitionHandling planned: String, netTickSeconds: Int64
  ) throws(SystemFailure) {
    guard lines.count == 3, let tick = Int64(lines[1]), let usesMnesia = Bool(lines[2]) else {
      throw SystemFailure(
        .failed, "\(node) reported unreadable settings: \(lines.joined(separator: ", "))")
    }
    var differences: [String] = []
    // Without Mnesia, partition handling has no effect, and RabbitMQ 4.3 need not keep its value.
    // pause_if_all_down is a tuple that also holds the nodes.
    if usesMnesia, lines[0] != planned, !lines[0].hasPrefix("{\(planned),") {
      differences.append("cluster_partition_handling is \(lines[0]) instead of \(planned)")
    }
    if tick != netTickSeconds {
      differences.append("net_ticktime is \(tick) instead of \(netTickSeconds)")
    }
    guard differences.isEmpty else {
      throw SystemFailure(
        .unavailable,
        "\(node) does not have the planned settings: \(differences.joined(separator: ", ")). Check "
          + "whether this installation's start scripts load other configuration, or use an "
          + "unmodified one with --rabbitmq-home.")
    }
    partitionHandling = lines[0]
    self.netTickSeconds = tick
  }
}
