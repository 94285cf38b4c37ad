import Environment
import Harness
import Operations
import SystemControl

/// Asks a running node for the values of the settings that the user gave.
struct EffectiveNodeSettings {
  let configuration: BrokerConfiguration

  /// The names of the values, in the order of the answer's lines.
  var names: [String] {
    configuration.settings.map(\.key)
      + configuration.advanced.map { "\($0.application).\($0.key)" } + ["plugins"]
  }

  var expression: String {
    let keys = configuration.settings.map(\.key.erlangBinary).joined(separator: ",")
    let paths = configuration.advanced.map {
      "[\($0.application.erlangBinary),\($0.key.erlangBinary)]"
    }
    let given = configuration.plugins.map(\.erlangBinary).joined(separator: ",")
    return """
      \(EscapedLines.prelude)
      \(Self.lookup)
      Running = [Show(P) || P <- lists:sort(rabbit_plugins:active())],
      Named = [P || P <- Running,
        string:prefix(P, "rabbitmq_") =/= nomatch orelse lists:member(P, [\(given)])],
      iolist_to_binary([[Line(Conf(Split(K))) || K <- [\(keys)]],
        [Line(Advanced(P)) || P <- [\(paths.joined(separator: ","))]],
        Line(if Named =:= [] -> "none"; true -> lists:join(", ", Named) end)])
      """
  }

  /// Defines `Conf` and `Advanced`, which look a key up in the application environment.
  ///
  /// The node's cuttlefish schemas map a rabbitmq.conf key to its place. Where a translation
  /// combines several keys into one term, the key's own segments lead further into it. What is
  /// still compound is printed only if it holds no string, because a sibling could be a secret.
  private static let lookup = #"""
    Split = fun(K) -> binary:split(K, <<".">>, [global]) end,
    Plugins = filename:dirname(code:lib_dir(rabbit)),
    Mappings = [{Split(From), Split(To)}
      || File <- filelib:wildcard("*/priv/schema/*.schema", Plugins),
      {ok, Text} <- [file:read_file(filename:join(Plugins, File))],
      {match, All} <- [re:run(Text, "^[{]\\s*mapping,\\s*\"([^\"]+)\",\\s*\"([^\"]+)\"",
        [global, multiline, {capture, all_but_first, binary}])], [From, To] <- All],
    Matches = fun(From, Key) -> length(From) =:= length(Key) andalso lists:all(
      fun({<<36, _/binary>>, _}) -> true; ({A, B}) -> A =:= B end, lists:zip(From, Key)) end,
    Child = fun(Name, {ok, T}) when is_list(T); is_map(T) ->
        Pairs = if is_map(T) -> maps:to_list(T); true -> T end,
        case [V || {K, V} <- Pairs, Show(K) =:= Name] of [V | _] -> {ok, V}; [] -> undefined end;
      (_, _) -> undefined end,
    Find = fun([App | Path]) ->
      lists:foldl(Child, {ok, application:get_all_env(binary_to_atom(App, utf8))}, Path) end,
    Descend = fun Down([], Found) -> Found; Down([Name | Rest], Found) ->
      case Child(Name, Found) of undefined -> Down(Rest, Found); Next -> Down(Rest, Next) end end,
    HasNoText = fun No(T) when is_tuple(T) -> lists:all(No, tuple_to_list(T));
      No(T) when is_map(T) -> No(maps:to_list(T));
      No(T) when is_list(T) -> T =:= [] orelse
        (not io_lib:printable_latin1_list(T) andalso lists:all(No, T));
      No(T) -> is_atom(T) orelse is_number(T) end,
    IsText = fun(T) -> is_binary(T) orelse io_lib:printable_latin1_list(T) end,
    Value = fun({ok, {absolute, T}}) -> Show(T);
      ({ok, {mem_relative, T}}) -> Show(T);
      ({ok, T}) -> case IsText(T) orelse HasNoText(T) of
        true -> Show(T); false -> "set, as part of a larger value" end;
      (undefined) -> "not set" end,
    Conf = fun(Key) -> case [To || {From, To} <- Mappings, From =:= Key]
        ++ [To || {From, To} <- Mappings, Matches(From, Key)] of
      [Target | _] -> Value(Descend(tl(Key), Find(Target)));
      [] -> "unknown: no schema on the node has this key" end end,
    Advanced = fun(Path) -> case Find(Path) of {ok, T} -> Term(T); _ -> "not set" end end,
    """#

  /// The settings, from the lines that each node answered.
  func settings(_ answers: [(node: NodeID, lines: [String])]) throws(SystemFailure) -> [Setting] {
    let names = names
    if let odd = answers.first(where: { $0.lines.count != names.count }) {
      throw SystemFailure(
        .failed, "\(odd.node) reported \(odd.lines.count) settings instead of \(names.count)")
    }
    return names.indices.map { index in
      Setting(
        effective: names[index],
        values: answers.map { ($0.node, EscapedLines.decode($0.lines[index])) })
    }
  }
}

extension Setting {
  /// A setting as the nodes report it: one value if they agree, otherwise that of each node.
  init(effective name: String, values: [(NodeID, String)]) {
    let first = values.first?.1 ?? "unknown"
    let each = values.map { "\($0.0): \($0.1)" }.joined(separator: " | ")
    let agree = values.allSatisfy { $0.1 == first }
    self.init("effective \(name)", agree ? first : "nodes differ: \(each)")
  }
}
