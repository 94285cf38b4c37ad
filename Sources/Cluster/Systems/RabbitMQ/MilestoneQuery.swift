import Harness

/// A long poll of a node's boot state and of Ra's counters for some quorum queues.
///
/// Ra logs most of these events at debug level only, and RabbitMQ buffers its log file.
struct MilestoneQuery {
  /// What the node answered.
  struct Reading: Hashable {
    /// The process ID, whether the node is booting, then for each queue one number for each of
    /// `counted`.
    fileprivate let numbers: [Int]
  }

  private static let counted: [Milestone] = [
    .electionStarted, .electionWon, .snapshotTaken, .snapshotInstalled,
  ]
  private static let nodeFields = 2

  let queues: [String]

  /// Returns as soon as the reading differs from `last`, or after about a second. RabbitMQ 4 takes
  /// most snapshots by promoting a checkpoint. Ra keys its counters by name and node, or in older
  /// versions by name and process.
  func expression(after last: Reading?) -> String {
    let names = queues.map { "%2F_\($0)".erlangBinary }.joined(separator: ",")
    let known = (last?.numbers ?? []).map { String($0) }.joined(separator: ",")
    return """
      Names = [binary_to_atom(B, utf8) || B <- [\(names)]],
      Try = fun(F, Default) -> try F() catch _:_ -> Default end end,
      Flag = fun(F) -> case Try(F, false) of true -> 1; _ -> 0 end end,
      Read = fun() ->
        All = Try(fun() -> ra_counters:overview() end, #{}),
        Sum = fun(Name, Keys) -> lists:sum([maps:get(K, Counters, 0)
          || {{Owner, _}, Counters} <- maps:to_list(All), Owner =:= Name, K <- Keys]) end,
        [list_to_integer(os:getpid()),
          Flag(fun() -> lists:member(rabbit_boot_state:get(), [booting, core_started]) end)
          | lists:append([[Sum(N, [pre_vote_elections, elections]),
            Flag(fun() -> ets:lookup_element(ra_state, N, 2) =:= leader end),
            Sum(N, [snapshots_written, checkpoints_promoted]),
            Sum(N, [snapshot_installed])] || N <- Names])] end,
      Poll = fun Again(Left) -> case Read() of
        [\(known)] when Left > 0 -> timer:sleep(10), Again(Left - 1);
        Now -> Now end end,
      iolist_to_binary(lists:join(" ", [integer_to_list(I) || I <- Poll(100)]))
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
    var reached: [ReachedMilestone] = []
    if isNewProcess || new.numbers[1] > old.numbers[1] { reached.append(ReachedMilestone(.boot)) }
    var field = Self.nodeFields
    for queue in queues {
      for milestone in Self.counted {
        if new.numbers[field] > (isNewProcess ? 0 : old.numbers[field]) {
          reached.append(ReachedMilestone(milestone, queue: queue))
        }
        field += 1
      }
    }
    return reached
  }
}
