import Harness
import Operations
import SystemControl

/// One question to one node about the cluster.
enum ClusterQuery {
  /// The Erlang expression; it asks the node's own tables only.
  ///
  /// Where there is no Mnesia, as since 4.3 (Khepri), those are running to which it is connected,
  /// and no partition stays.
  ///
  /// `up NODE` for those that it sees running, none while RabbitMQ itself is paused or boots;
  /// `split NODE` for those from which it reports a partition.
  static let expression = """
    Text = fun(F, A) -> iolist_to_binary(io_lib:format(F, A)) end,
    HasMnesia = (catch mnesia:system_info(is_running)) =:= yes,
    case rabbit:is_running() of false -> <<>>; true -> iolist_to_binary([
      [Text("up ~s~n", [N1]) || N1 <- lists:sort(case HasMnesia of
        true -> mnesia:system_info(running_db_nodes);
        false -> [M || M <- rabbit_nodes:list_members(), lists:member(M, [node() | nodes()])]
        end)],
      [Text("split ~s~n", [N2]) || N2 <- lists:sort(
        case HasMnesia of true -> rabbit_node_monitor:partitions(); false -> [] end)]]) end
    """

  /// Reads the answer's lines.
  static func view(_ lines: [String], _ layout: RabbitMQLayout) -> ClusterView {
    func nodes(_ word: String) -> [NodeID] {
      lines.compactMap { line in
        let words = line.split(separator: " ")
        return words.count == 2 && words[0] == word ? layout.node(named: words[1]) : nil
      }
    }
    return ClusterView(running: nodes("up"), partitioned: nodes("split"))
  }
}
