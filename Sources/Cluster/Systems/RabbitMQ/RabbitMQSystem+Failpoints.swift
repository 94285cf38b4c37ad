import CScripts
package import Environment
package import Harness
import Locks
package import Operations
package import SystemControl

extension RabbitMQSystem: Failpoints {
  private static let answerTimeout = Duration.seconds(10)
  private static let clientModules = [
    "rabbit_channel", "rabbit_reader", "rabbit_writer", "rabbit_limiter", "rabbit_heartbeat",
    "rabbit_queue_collector", "rabbit_channel_sup", "rabbit_channel_sup_sup",
    "rabbit_connection_sup", "rabbit_connection_helper_sup",
  ]

  package func arities(of functions: [ErlangFunction], on node: NodeID)
    async throws(SystemFailure) -> [[Int]]
  {
    let calls = functions.map { "stoat_failpoint:arities(\($0.moduleAndName))" }
    let lines = try await ask(
      #"[io_lib:format("~w~n", [A]) || A <- [\#(calls.joined(separator: ", "))]]"#, on: node)
    return lines.map { $0.split { !$0.isNumber }.compactMap { Int($0) } }
  }

  package func spring(_ trap: CallTrap, queues: [String], on node: NodeID)
    async throws(SystemFailure) -> InnerProcess
  {
    let function = trap.function
    let expression = """
      case stoat_failpoint:arm(\(function.term), \(trap.erlangOptions)) of
        armed -> case stoat_failpoint:await(\(function.term)) of
          none -> "idle";
          {Pid, Server} ->
            Names = [\(queues.map(\.erlangBinary).joined(separator: ","))],
            Places = [Place || {Place, Name} <- lists:zip(lists:seq(0, length(Names) - 1), Names),
              {ok, Q} <- [catch rabbit_amqqueue:lookup(\(QualifiedName.resource("Name")))],
              case amqqueue:get_pid(Q) of {Replica, _} -> Replica =:= Server; P -> P =:= Pid end],
            Module = case proc_lib:translate_initial_call(Pid) of
              {Kind, Own, _} when Kind =:= supervisor; Kind =:= supervisor2 -> Own;
              {Own, _, _} -> Own end,
            io_lib:format("~w ~w ~w", [Pid, hd(Places ++ [none]), Module]) end;
        Other -> io_lib:format("~w", [Other]) end
      """
    guard let answer = try? await ask(expression, on: node, waiting: trap.timeout) else {
      throw SystemFailure(.failed, "\(node) stopped answering before it called \(function)")
    }
    let words = answer.first?.fields(separatedBy: " ")
    if let words, words.count == 3 {
      var caller = InnerProcess(id: words[0], queue: Int(words[1]))
      caller.servesClient = Self.clientModules.contains(words[2])
      return caller
    }
    let reason =
      switch words?.first {
      case "idle":
        "no process on \(node) called \(function) within \(trap.timeout.written)"
          + (trap.action == .crash ? ", except any that was killed in the last 6 s" : "")
      case "busy": "another step has a failpoint at \(function.qualifiedName) on \(node)"
      default: "\(call.title(of: node)) has no function \(function)"
      }
    throw SystemFailure(.failed, reason)
  }

  package func finish(_ trap: CallTrap, on node: NodeID) async throws(SystemFailure) -> Int? {
    let expression = #"io_lib:format("~w", [stoat_failpoint:finish(\#(trap.function.term))])"#
    return try await ask(expression, on: node, waiting: trap.hold + trap.repeatTime).first
      .flatMap { Int($0) }
  }

  package func crashCaller(of trap: CallTrap, on node: NodeID) async throws(SystemFailure)
    -> CallerCrash?
  {
    let expression = """
      Modules = [rabbit_amqqueue_process, rabbit_prequeue, rabbit_mirror_queue_slave],
      Classic = [P || P <- processes(),
        lists:member(element(1, proc_lib:translate_initial_call(P)), Modules)],
      Answers = fun(P) -> element(1, catch sys:statistics(P, get, 1000)) =:= ok end,
      AreSpared = fun() -> Classic =:= [] orelse
        begin timer:sleep(500), lists:all(Answers, Classic) end end,
      Time = os:system_time(nanosecond),
      [io_lib:format("~w ~w", [Time, AreSpared()]) || stoat_failpoint:crash(\(trap.function.term))]
      """
    guard let words = try await ask(expression, on: node).first?.fields(separatedBy: " "),
      words.count == 2, let time = Int64(words[0])
    else { return nil }
    // A mirrored queue that is linked to the victim first takes leave of its group.
    kills.withLock { $0.add(on: node, at: time, aftermath: .seconds(5)) }
    return words[1] == "true" ? .sparedClassicQueues : .hitClassicQueues
  }

  package func release(_ trap: CallTrap, on node: NodeID) async {
    _ = try? await ask("stoat_failpoint:release(\(trap.function.term)), []", on: node)
  }

  /// The expression gives an iolist.
  private func ask(_ expression: String, on node: NodeID, waiting time: Duration = .zero)
    async throws(SystemFailure) -> [String]
  {
    try await call.lines(
      "\(NodeModule.failpoint.loading), iolist_to_binary(begin \(expression) end)", on: node,
      asking: "a failpoint", timeout: time + Self.answerTimeout)
  }
}
