package import Environment
package import Harness
import Locks
package import Operations
package import SystemControl

extension RabbitMQSystem: ProcessCrashes {
  /// In seconds. Ra's supervisors give up at the second restart of the log writer within five
  /// seconds, and at the third of a member.
  private static let restartPeriod = 6

  package func victims(_ kind: ErlangProcess, of queues: [String], on node: NodeID)
    async throws(SystemFailure) -> [InnerProcess]
  {
    try await ask(
      "iolist_to_binary(lists:map(Describe, Victims))", about: kind, of: queues, on: node
    )
    .map(\.process)
  }

  /// The signal `kill` cannot be trapped, so the process writes no crash report of its own.
  package func crash(_ kind: ErlangProcess, of queues: [String], on node: NodeID, choice: UInt32)
    async throws(SystemFailure) -> InnerProcess?
  {
    let expression = """
      case Victims of [] -> <<>>; _ ->
        {Victim, _, Supervisor} = Chosen = lists:nth(\(choice) rem length(Victims) + 1, Victims),
        Supervisor =:= none orelse persistent_term:put({stoat_killed, Supervisor}, Now),
        Monitor = monitor(process, Victim), exit(Victim, kill),
        receive {'DOWN', Monitor, _, _, killed} -> iolist_to_binary(Describe(Chosen));
          {'DOWN', Monitor, _, _, _} -> <<>> after 3000 -> <<>> end end
      """
    guard let killed = try await ask(expression, about: kind, of: queues, on: node).first else {
      return nil
    }
    kills.withLock { $0.add(on: node, at: killed.time) }
    return killed.process
  }

  /// `Victims` has each process with the place of its queue, and a key for its supervisor. The
  /// time is by the node's own clock.
  private func ask(
    _ expression: String, about kind: ErlangProcess, of queues: [String], on node: NodeID
  ) async throws(SystemFailure) -> [(process: InnerProcess, time: Int64)] {
    let prelude = """
      Names = [\(queues.map(\.erlangBinary).joined(separator: ","))],
      Queues = [{Place, amqqueue:get_pid(Q)}
        || {Place, Name} <- lists:zip(lists:seq(0, length(Names) - 1), Names),
        {ok, Q} <- [catch rabbit_amqqueue:lookup(\(QualifiedName.resource("Name")))]],
      {Now, Time} = {erlang:monotonic_time(second), os:system_time(nanosecond)},
      Victims = [Entry || {Pid, _, Key} = Entry <- try \(Self.candidates(kind)) catch _:_ -> [] end,
        is_pid(Pid), node(Pid) =:= node(), is_process_alive(Pid),
        persistent_term:get({stoat_killed, Key}, Now - 60) < Now - \(Self.restartPeriod)],
      Describe = fun({P, Number, _}) -> io_lib:format("~w ~w ~w~n", [P, Number, Time]) end,
      """
    let lines = try await call.lines(
      prelude + expression, on: node, asking: kind.phrase, timeout: .seconds(5))
    return lines.map { $0.fields(separatedBy: " ") }.filter { $0.count == 3 }.map {
      (InnerProcess(id: $0[0], queue: Int($0[1])), Int64($0[2]) ?? 0)
    }
  }

  private static func candidates(_ kind: ErlangProcess) -> String {
    let name = kind.registeredName ?? ""
    return switch kind {
    case .leader, .member:
      """
      [{whereis(Server), I, Server} || {I, {Server, _}} <- Queues,
        State <- ets:lookup(ra_state, Server),
        element(2, State) =:= \(kind == .leader ? "leader" : "follower")]
      """
    // The death of the segment writer restarts the log writer too.
    case .logWriter, .segmentWriter: "[{whereis(\(name)), none, ra_log}]"
    case .streamCoordinator: "[{whereis(\(name)), none, \(name)}]"
    // No supervisor restarts these.
    case .streamWriter: "[{Writer, I, none} || {I, Writer} <- Queues]"
    case .channel: "[{Channel, none, none} || Channel <- rabbit_channel:list_local()]"
    }
  }
}

/// When faults have killed Erlang processes.
struct ProcessKills {
  private var periods: [NodeID: [ClosedRange<Int64>]] = [:]

  /// The time is in nanoseconds since 1970, by the node's clock. Linked processes exit within the
  /// `aftermath`.
  mutating func add(on node: NodeID, at time: Int64, aftermath: Duration = .seconds(1)) {
    periods[node, default: []].append(time...time + aftermath.nanoseconds)
  }

  /// Whether a log entry reports a process that was linked to a killed one or was calling it:
  /// it exited as `killed`, on the same node and in the aftermath.
  func explain(_ entry: String, of node: NodeID) -> Bool {
    guard entry.contains("exception exit: killed") || entry.contains("exception exit: {killed,"),
      let written = RabbitMQLogTime.unixNanoseconds(of: entry[...])
    else { return false }
    return periods[node]?.contains { $0.contains(written) } == true
  }
}
