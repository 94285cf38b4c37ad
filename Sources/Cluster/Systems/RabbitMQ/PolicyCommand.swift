import Configurations
import Harness
import Operations

/// Sets the policies and operator policies of a plan's queues and removes those of an earlier call.
struct PolicyCommand {
  var queues: [QueuePlan]
  /// What RabbitMQ calls a node.
  var erlangName: (NodeID) -> String
  /// Whether the policies of other queues are removed.
  var removesOthers = true

  private static let prefix = PlannedPolicy.namePrefix

  /// The Erlang expression; its value is empty or says what RabbitMQ refused, as `EscapedLines`.
  ///
  /// Each queue has policies of its own, whose pattern matches its whole name only.
  var expression: String {
    var policies: [String] = []
    for queue in queues {
      let name = (Self.prefix + queue.name).erlangBinary
      let pattern = PlannedPolicy.pattern(of: queue.name).erlangBinary
      let policy = PlannedPolicy.policy(of: queue, erlangName)
      let both = [("set", policy), ("set_op", queue.operatorPolicy)]
      for (function, definition) in both where !definition.isEmpty {
        policies.append("{\(function),\(name),\(pattern),\(Self.term(definition))}")
      }
    }
    return """
      \(EscapedLines.prelude)
      V = <<"/">>, Wanted = [\(policies.joined(separator: ","))],
      [rabbit_policy:Delete(V, N, <<"stoat">>)
        || {List, Set, Delete} <- [{list, set, delete}, {list_op, set_op, delete_op}],
          P <- rabbit_policy:List(V),
          <<"\(Self.prefix)", _/binary>> = N <- [proplists:get_value(name, P)],
          \(removesOthers), not lists:any(fun({S, M, _, _}) -> {S, M} =:= {Set, N} end, Wanted)],
      iolist_to_binary([case rabbit_policy:Set(V, N, R, D, 0, <<"queues">>, <<"stoat">>) of
        ok -> [];
        {error_string, Why} -> Line([N, ": ", unicode:characters_to_binary(Why)]);
        Other -> Line([N, ": ", Term(Other)]) end || {Set, N, R, D} <- Wanted])
      """
  }

  /// A definition as an Erlang property list. Text is written as bytes, so it cannot become code.
  static func term(_ definition: QueueSettings) -> String {
    let pairs = definition.entries.map { "{\($0.key.erlangBinary),\(term(of: $0.value))}" }
    return "[" + pairs.joined(separator: ",") + "]"
  }

  private static func term(of value: QueueSettings.Value) -> String {
    switch value {
    case .integer, .bool: value.description
    case .string(let text): text.erlangBinary
    case .list(let values): "[" + values.map { term(of: $0) }.joined(separator: ",") + "]"
    }
  }
}
