import Harness
import SystemControl

/// A long poll of a node's boot state and of Ra's counters for some quorum queues.
///
/// Ra logs most of these events at debug level only, and RabbitMQ buffers its log file.
struct MilestoneQuery {
  /// What the node answered.
  struct Reading: Hashable {
    /// The process ID, a number for each of `ofNode`, then for each queue one for each of
    /// `counted`.
    fileprivate let numbers: [Int]
  }

  private static let ofNode: [Occasion] = [
    .milestone(.boot), .operation(.mirrorSync), .operation(.deadLetter),
  ]
  private static let counted: [Occasion] = [
    .milestone(.electionStarted), .milestone(.electionWon), .milestone(.snapshotTaken),
    .milestone(.snapshotInstalled), .operation(.snapshotTransfer), .operation(.membershipChange),
  ]
  private static let nodeFields = 1 + ofNode.count

  let queues: [String]

  /// Returns as soon as the reading differs from `last`, or after about a second. RabbitMQ 4 takes
  /// most snapshots by promoting a checkpoint. Ra keys its counters by name and node, or in older
  /// versions by name and process.
  ///
  /// The node interprets the expression, so reading all counters every 10 ms would occupy its
  /// scheduler. They are read twice a second, and whenever one of Ra's small tables changes.
  /// Dead letters are so frequent that they alone do not end the poll in its first half.
  func expression(after last: Reading?) -> String {
    let names = queues.map { "%2F_\($0)".erlangBinary }.joined(separator: ",")
    let known = (last?.numbers ?? []).map { String($0) }.joined(separator: ",")
    return """
      Names = [binary_to_atom(B, utf8) || B <- [\(names)]],
      Try = fun(F, Default) -> try F() catch _:_ -> Default end end,
      Flag = fun(F) -> case Try(F, false) of true -> 1; _ -> 0 end end,
      Masters = Try(fun() -> [P || Q <- ets:tab2list(rabbit_queue), P <- [amqqueue:get_pid(Q)],
        is_pid(P), node(P) =:= node(), [_ | _] <- [amqqueue:get_gm_pids(Q)]] end, []),
      Syncing = fun() -> length([P || P <- Masters,
        {_, {rabbit_mirror_queue_sync, _, _}} <- [process_info(P, current_function)]]) end,
      Glance = fun() -> {catch ets:tab2list(ra_state), catch ets:tab2list(ra_log_snapshot_state),
        catch rabbit_boot_state:get(), Syncing()} end,
      Members = fun(<<"%2F_", Name/binary>>) ->
        {ok, Queue} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, Name)),
        #{nodes := Nodes} = amqqueue:get_type_state(Queue),
        case is_map(Nodes) of true -> map_size(Nodes); false -> length(Nodes) end end,
      Read = fun() ->
        All = Try(fun() -> [{O, C} || {{O, _}, C} <- maps:to_list(ra_counters:overview())] end, []),
        Sum = fun(Maps, Keys) -> lists:sum([maps:get(K, M, 0) || M <- Maps, K <- Keys]) end,
        [list_to_integer(os:getpid()),
         Flag(fun() -> lists:member(rabbit_boot_state:get(), [booting, core_started]) end),
         Syncing(),
         Try(fun() -> Sum(maps:values(rabbit_global_counters:overview()),
           [messages_dead_lettered_rejected_total, messages_dead_lettered_expired_total]) end, 0)
         | lists:append([[Sum(Own, [pre_vote_elections, elections]),
             Flag(fun() -> ets:lookup_element(ra_state, N, 2) =:= leader end),
             Sum(Own, [snapshots_written, checkpoints_promoted]), Sum(Own, [snapshot_installed]),
             Sum(Own, [snapshots_sent]),
             Try(fun() -> Members(atom_to_binary(N, utf8)) end, 0)]
             || N <- Names, Own <- [proplists:get_all_values(N, All)]])] end,
      Wait = fun Idle(Seen, Left) -> timer:sleep(10), case Glance() of
        Seen when Left rem 50 > 0 -> Idle(Seen, Left - 1); _ -> Left - 1 end end,
      Known = [\(known)],
      Poll = fun Again(Left) -> Seen = Glance(), Now = Read(), case {Now, Known} of
        {Same, Same} when Left > 0 -> Again(Wait(Seen, Left));
        {[A, B, C, _ | Rest], [A, B, C, _ | Rest]} when Left > 50 -> Again(Wait(Seen, Left));
        _ -> Now end end,
      iolist_to_binary(lists:join(" ", [integer_to_list(I) || I <- Poll(99)]))
      """
  }

  /// Nil if the lines are not an answer to `expression`.
  func reading(_ lines: [String]) -> Reading? {
    let numbers = lines.flatMap { $0.split(separator: " ") }.compactMap { Int($0) }
    guard numbers.count == Self.nodeFields + queues.count * Self.counted.count else { return nil }
    return Reading(numbers: numbers)
  }

  /// What happened between two readings. The counters of a new process start at zero.
  func milestones(from old: Reading, to new: Reading) -> [ReachedMilestone] {
    let isNewProcess = new.numbers[0] != old.numbers[0]
    let fields =
      Self.ofNode.map { ReachedMilestone($0) }
      + queues.flatMap { queue in Self.counted.map { ReachedMilestone($0, queue: queue) } }
    return zip(fields, 1...).filter { field, index in
      let (before, after) = (isNewProcess ? 0 : old.numbers[index], new.numbers[index])
      return switch field.occasion {
      case .milestone(.boot): isNewProcess || after > before
      // The number of members is 0 while it is unknown.
      case .operation(.membershipChange): before != after && before > 0 && after > 0
      default: after > before
      }
    }.map(\.0)
  }
}
