import Harness
import Operations

/// Sets the policies and operator policies of a plan's queues and removes those of an earlier call.
struct PolicyCommand {
  var queues: [QueuePlan]
  /// What RabbitMQ calls a node.
  var erlangName: (NodeID) -> String
  /// Whether the policies of other queues are removed.
  var removesOthers = true

  private static let prefix = "stoat "

  /// The Erlang expression; its value is empty or says what RabbitMQ refused, as `EscapedLines`.
  ///
  /// Each queue has policies of its own, whose pattern matches its whole name only.
  var expression: String {
    var policies: [String] = []
    for queue in queues {
      let name = (Self.prefix + queue.name).erlangBinary
      let pattern = Self.pattern(of: queue.name).erlangBinary
      let both = [("set", Self.policy(of: queue, erlangName)), ("set_op", queue.operatorPolicy)]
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

  /// A regular expression that matches `name` and nothing else.
  static func pattern(of name: String) -> String {
    let special = #"\.^$|()[]{}*+?-#"#
    return "^" + name.map { special.contains($0) ? "\\\($0)" : "\($0)" }.joined() + "$"
  }

  /// The whole policy of a queue: its own keys and, for a mirrored queue, those of its mirroring.
  static func policy(of queue: QueuePlan, _ erlangName: (NodeID) -> String) -> QueueSettings {
    var policy = queue.policy
    guard queue.kind == .mirrored else { return policy }
    for entry in definition(queue.mirroring, erlangName).entries { policy[entry.key] = entry.value }
    return policy
  }

  /// The keys that `definition` can set.
  static let mirroringKeys = [
    "ha-mode", "ha-params", "ha-promote-on-failure", "ha-promote-on-shutdown", "ha-sync-mode",
  ]

  /// The mirroring as a question for the effective policy answers, in order of its keys.
  static func words(_ mirroring: Mirroring, _ erlangName: (NodeID) -> String) -> String {
    "policy" + definition(mirroring, erlangName).entries.map { " \($0.key)=\($0.value)" }.joined()
  }

  /// The policy keys for mirroring.
  static func definition(_ mirroring: Mirroring, _ erlangName: (NodeID) -> String) -> QueueSettings
  {
    var keys: QueueSettings = [
      "ha-mode": .string("all"), "ha-sync-mode": .string(mirroring.syncMode.rawValue),
      "ha-promote-on-failure": .string(mirroring.promoteOnFailure.rawValue),
    ]
    if let promotion = mirroring.promoteOnShutdown {
      keys["ha-promote-on-shutdown"] = .string(promotion.rawValue)
    }
    if !mirroring.named.isEmpty {
      keys["ha-mode"] = .string("nodes")
      keys["ha-params"] = .list(mirroring.named.map { QueueSettings.Value.string(erlangName($0)) })
    } else if mirroring.replicas > 0 {
      keys["ha-mode"] = .string("exactly")
      keys["ha-params"] = .integer(Int64(mirroring.replicas))
    }
    return keys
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
