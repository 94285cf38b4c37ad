import Configurations
import Environment
import Procedures
import RecordingProxy
import SystemControl
import Systems

/// The bindings and the effective settings that decide where a cluster's messages go, and which are
/// dropped. Traffic tests only some keys and limits, so a rehearsal also compares these directly.
struct RoutingSettings: Sendable {
  /// A setting or binding of a queue or an exchange.
  private struct Subject: Hashable {
    let kind: String
    let name: QueueName
    /// The key of a setting, or the description of a binding.
    let key: String
  }

  /// Prints five lines each: kind, virtual host, name, key and value. A binding has no value.
  private static let query = """
    Row = fun({resource, V, Kind, N}, Key, Value) ->
      [Line(Show(Kind)), Line(V), Line(N), Line(Key), Line(Value)] end,
    Plain = fun(Table) -> lists:sort([{K, V} || {K, _, V} <- Table]) end,
    List = fun(D) when is_map(D) -> maps:to_list(D); (D) when is_list(D) -> D; (_) -> [] end,
    Keys = [<<"dead-letter-exchange">>, <<"dead-letter-routing-key">>, <<"message-ttl">>,
      <<"expires">>, <<"max-length">>, <<"max-length-bytes">>, <<"overflow">>,
      <<"delivery-limit">>, <<"dead-letter-strategy">>, <<"ha-mode">>],
    Queue = fun(Q) ->
      All = [{K, V} || {<<"x-", K/binary>>, V} <- Plain(amqqueue:get_arguments(Q))]
        ++ List(rabbit_policy:effective_definition(Q)),
      [Row(amqqueue:get_name(Q), K, lists:join(", ", lists:map(Show, Values))) || K <- Keys,
        [_ | _] = Values <- [proplists:get_all_values(K, All) -- [<<"drop-head">>]]] end,
    Alternate = <<"alternate-exchange">>,
    iolist_to_binary([lists:map(Queue, rabbit_amqqueue:list()),
      [[[Row(element(2, X), Alternate, A) || X <- rabbit_exchange:list(V),
          A <- [rabbit_policy:get_arg(Alternate, Alternate, X)], is_binary(A)],
        [Row(To, ["binding from ", From, " with the key '", Key, "'",
            [[" and ", Term(Plain(Arguments))] || Arguments =/= []]], "")
          || {binding, {resource, _, _, From}, Key, To, Arguments} <- rabbit_binding:list(V),
            From =/= <<>>]] || V <- rabbit_vhost:list_names()]])
    """

  private var values: [Subject: String] = [:]

  /// It leaves out the TTLs that `export` has added, which would hide the loss of the user's own.
  init(of cluster: RabbitMQSystem, importedFrom export: TestExport) async throws {
    let lines = try await cluster.evaluate(
      Self.query, asking: "its bindings", timeout: .seconds(60))
    for row in stride(from: 0, to: lines.count - 4, by: 5) {
      let name = QueueName(vhost: lines[row + 1], name: lines[row + 2])
      let subject = Subject(kind: lines[row], name: name, key: lines[row + 3])
      // An argument comes before a policy's value.
      let isAdded = subject.key == "message-ttl" && export.addedTTLs.contains(name.label)
      values[subject] = isAdded ? lines[row + 4].cut(atFirst: " ")?.after : lines[row + 4]
    }
  }

  private static func words(_ value: String?) -> String { value.map { "'\($0)'" } ?? "not set" }

  /// What differs in `later`: first all that a migration must keep, and then the settings of queues
  /// that it may change. Clients may add bindings. A queue that is not `consumed` must keep its
  /// TTL and its dead-letter exchange, because nothing else empties it. One that is `dropping`
  /// dead letters must not begin to keep them.
  func compare(
    with later: RoutingSettings, of topology: MigrationTopology, consumed: Set<QueueName>,
    dropping: Set<QueueName>, isBack: Bool
  )
    -> (differences: [String], changes: [String])
  {
    let queues = Dictionary(
      grouping: topology.queues.filter { !$0.isTemporary }, by: \.qualifiedName)
    var (differences, changes) = ([String](), [String]())
    for subject in Set(values.keys).union(later.values.keys) {
      let (old, new, queue) = (values[subject], later.values[subject], queues[subject.name]?.first)
      let (name, isQueue) = ("the \(subject.kind) \(subject.name.label)", subject.kind == "queue")
      guard old != new, !subject.name.isStandIn, queue != nil || !isQueue else { continue }
      if subject.key.hasBytePrefix("binding ") {
        if new == nil { differences.append("\(name) has lost its \(subject.key)") }
      } else if isQueue ? isBack || subject.key != "ha-mode" : old != nil {
        let text =
          "the \(subject.key) of \(name) is \(Self.words(new)), and was \(Self.words(old))"
        let mayChange = isQueue && !isBack && (queue?.moves == true || queue?.isClassic == false)
        let isStranding =
          new == nil && ["message-ttl", "dead-letter-exchange"].contains(subject.key)
          && queue?.expiresIntoQueue == true && !consumed.contains(subject.name)
        if isStranding {
          differences.append(text + ", so its messages no longer reach their next queue")
        } else if new?.contains("at-least-once") == true, dropping.contains(subject.name) {
          differences.append(text + ", so its unroutable dead letters block the others")
        } else if !mayChange {
          differences.append(text)
        } else {
          changes.append(text)
        }
      }
    }
    return (differences.sorted(), changes.sorted())
  }
}
