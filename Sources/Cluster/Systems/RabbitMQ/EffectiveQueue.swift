import Environment
import Harness

/// The policy in force for a queue, and its arguments, as one node reports them.
struct EffectiveQueue: Hashable, Sendable {
  /// The merged policy and operator policy.
  private var policy = QueueSettings()
  private var arguments = QueueSettings()

  /// The policy keys, besides those for mirroring, that decide whether a message is dropped.
  private static let droppingKeys = [
    "message-ttl", "expires", "max-length", "max-length-bytes", "overflow", "delivery-limit",
    "dead-letter-exchange", "dead-letter-routing-key", "dead-letter-strategy",
  ]

  /// The Erlang expression that asks for these queues. It leaves out those that the node lacks.
  static func expression(for names: [String], in vhost: String = "/") -> String {
    """
    \(EscapedLines.prelude)
    Word = fun(V) when is_list(V) -> lists:join(",", [Show(E) || E <- V]); (V) -> Show(V) end,
    Field = fun(array, V) -> [E || {_, E} <- V]; (_, V) -> V end,
    Pairs = fun(D) when is_map(D) -> maps:to_list(D); (D) when is_list(D) -> D; (_) -> [] end,
    iolist_to_binary([case rabbit_amqqueue:lookup(rabbit_misc:r(\(vhost.erlangBinary), queue, N)) of
      {ok, Q} -> [Line("queue"),
        [Line(["policy ", K, "=", Word(V)])
          || {K, V} <- lists:sort(Pairs(rabbit_policy:effective_definition(Q)))],
        [Line(["argument ", K, "=", Word(Field(T, V))])
          || {K, T, V} <- lists:sort(amqqueue:get_arguments(Q))]];
      _ -> [] end || N <- [\(names.map(\.erlangBinary).joined(separator: ","))]])
    """
  }

  /// The queues in an answer, in the order in which they were asked for.
  static func queues(in lines: [String]) -> [EffectiveQueue] {
    var queues: [EffectiveQueue] = []
    for line in lines.map(EscapedLines.decode) {
      if line == "queue" { queues.append(EffectiveQueue()) }
      let parts = line.fields(separatedBy: "=", maxSplits: 1, omittingEmpty: false)
      guard parts.count == 2, let last = queues.indices.last else { continue }
      if let key = parts[0].removingBytePrefix("policy ") {
        queues[last].policy[key] = .string(parts[1])
      } else if let key = parts[0].removingBytePrefix("argument ") {
        queues[last].arguments[key] = .string(parts[1])
      }
    }
    return queues
  }

  /// As a node without the federation plugin would have it.
  var withoutFederation: EffectiveQueue {
    var queue = self
    for entry in policy.entries where entry.key.hasPrefix("federation-") {
      queue.policy[entry.key] = nil
    }
    return queue
  }

  /// For reports: `policy: max-length=5; arguments: x-queue-type=quorum`.
  var summary: String { "policy: \(policy.summary); arguments: \(arguments.summary)" }

  /// The keys for dropping and mirroring whose values are not those of the planned policies.
  func differences(policy planned: QueueSettings, operatorPolicy: QueueSettings) -> [String] {
    let keys = Set((policy.entries + planned.entries + operatorPolicy.entries).map(\.key))
    return keys.sorted().compactMap { key -> String? in
      let isMirroring = key.hasPrefix("ha-")
      guard isMirroring || Self.droppingKeys.contains(key) else { return nil }
      var allowed = [planned[key], operatorPolicy[key]].compactMap { $0 }
      // Of two limits the lower one holds. How other values are merged depends on the version.
      let limits = allowed.compactMap(\.integer).filter { $0 >= 0 }
      if !isMirroring, limits.count == 2 { allowed = [.integer(min(limits[0], limits[1]))] }
      let wanted = allowed.map(\.description)
      let found = policy[key]?.description
      if let found, wanted.contains(found) { return nil }
      return "\(key) is \(found ?? "not set") instead of \(wanted.last ?? "not set")"
    }
  }
}

extension QueueSettings {
  /// `key=value, key=value`, or `none`.
  var summary: String {
    isEmpty ? "none" : entries.map { "\($0.key)=\($0.value)" }.joined(separator: ", ")
  }
}
