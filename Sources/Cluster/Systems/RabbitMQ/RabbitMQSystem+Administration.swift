import Configurations
package import Environment
package import Harness
package import Operations
import SystemControl

extension RabbitMQSystem: QueueAdministration {
  private static let commandTimeout = Duration.seconds(30)

  /// Sets the policy of each of these queues, and leaves those of others.
  package func setMirroring(
    _ mirroring: Mirroring, of queues: [QueuePlan]
  ) async throws(SystemFailure) {
    let changed = queues.map { queue in
      var queue = queue
      queue.mirroring = mirroring.replacing(queue.mirroring)
      return queue
    }
    try await set(
      PolicyCommand(queues: changed, erlangName: layout.erlangName(of:), removesOthers: false))
  }

  /// The mirroring that the queues have, as the first node says that answers.
  package func mirroring(of queues: [QueuePlan]) async throws(SystemFailure) -> [String] {
    let names = queues.map(\.name.erlangBinary).joined(separator: ",")
    let keys = PlannedPolicy.mirroringKeys.map(\.erlangBinary).joined(separator: ",")
    let expression = """
      Word = fun(V) when is_binary(V) -> V; (V) when is_list(V) -> lists:join(",", V);
        (V) -> io_lib:format("~0p", [V]) end,
      Words = fun(D) when is_map(D) -> maps:to_list(D); (D) when is_list(D) -> D; (_) -> [] end,
      iolist_to_binary([case rabbit_amqqueue:lookup(\(QualifiedName.resource("N"))) of
        {ok, Q} -> ["policy", [[" ", K, "=", Word(V)]
          || {K, V} <- lists:sort(Words(rabbit_policy:effective_definition(Q))),
            lists:member(K, [\(keys)])], 10];
        _ -> ["no queue", 10] end || N <- [\(names)]])
      """
    return try await onAnyNode(expression, asking: "the queues' policies")
  }

  /// The definition in the words and the order of `mirroring`.
  package func words(for mirroring: Mirroring) -> String {
    PlannedPolicy.words(mirroring, layout.erlangName(of:))
  }

  /// Asks the master to synchronise its mirrors; it works on that by itself.
  package func synchronise(_ queue: QueuePlan) async throws(SystemFailure) {
    let expression = """
      {ok, Q} = rabbit_amqqueue:lookup(\(QualifiedName.resource(queue.name.erlangBinary))),
      spawn(fun() -> rabbit_amqqueue:sync_mirrors(amqqueue:get_pid(Q)) end), <<>>
      """
    _ = try await onAnyNode(expression, asking: "a sync of \(queue.name)")
  }

  /// Moves the master, or the leader of a quorum queue, to a node that has a replica.
  package func transferLeader(
    of queue: QueuePlan, to node: NodeID
  ) async throws(SystemFailure) {
    let target = "'\(layout.erlangName(of: node))'"
    let move =
      queue.kind.usesMajority
      ? "rabbit_\(queue.kind.rawValue)_queue:transfer_leadership(Q, \(target))"
      : "rabbit_mirror_queue_misc:transfer_leadership(Q, \(target))"
    let expression = """
      {ok, Q} = rabbit_amqqueue:lookup(\(QualifiedName.resource(queue.name.erlangBinary))),
      case \(move) of {migrated, _} -> <<>>; {ok, _} -> <<>>;
        {not_migrated, already_leader} -> <<>>;
        Other -> iolist_to_binary(io_lib:format("~0p", [Other])) end
      """
    let refused = try await onAnyNode(
      expression, asking: "a leader transfer of \(queue.name) to \(node)")
    guard refused.isEmpty else {
      throw SystemFailure(
        .failed,
        "RabbitMQ did not move the leader of \(queue.name) to \(node): "
          + "\(refused.joined(separator: " "))")
    }
  }

  /// Sets policies on the first node that answers.
  func set(_ policies: PolicyCommand) async throws(SystemFailure) {
    let refused = try await onAnyNode(policies.expression, asking: "a policy update")
    if refused.isEmpty { return }
    let reasons = refused.map { line in
      EscapedLines.decode(line).split(whereSeparator: \.isNewline).joined(separator: ": ")
    }
    // During a fault, RabbitMQ has already accepted the user's keys once.
    let isUsers = policies.removesOthers && policies.queues.contains(where: \.hasUserSettings)
    throw SystemFailure(
      isUsers ? .rejected : .failed,
      "RabbitMQ \(hosts[0].installation.version) rejected a policy: "
        + reasons.joined(separator: "; "))
  }

  private func onAnyNode(
    _ expression: String, asking subject: String
  ) async throws(SystemFailure) -> [String] {
    var last = SystemFailure(.failed, "no node is running")
    for node in nodes where await isSuspended(node) == false {
      do throws(SystemFailure) {
        return try await call.lines(
          expression, on: node, asking: subject, timeout: Self.commandTimeout)
      } catch {
        last = error
      }
    }
    throw last
  }
}

extension RabbitMQSystem: QueueRemoval {
  /// Deletes the queues, through the first node that answers.
  package func remove(_ queues: [QueuePlan]) async throws(SystemFailure) {
    let expression = """
      [{ok, _} = rabbit_amqqueue:delete(Q, false, false, <<"stoat">>)
        || N <- [\(queues.map(\.name.erlangBinary).joined(separator: ","))],
          {ok, Q} <- [rabbit_amqqueue:lookup(\(QualifiedName.resource("N")))]], <<>>
      """
    _ = try await onAnyNode(expression, asking: "the deletion of the queues")
  }
}

extension RabbitMQSystem: PolicyChanges {
  package func replacePolicy(of queue: QueuePlan) async throws(SystemFailure) {
    guard PlannedPolicy.policy(of: queue, layout.erlangName(of:)).isEmpty else {
      return try await set(
        PolicyCommand(queues: [queue], erlangName: layout.erlangName(of:), removesOthers: false))
    }
    let name = (PlannedPolicy.namePrefix + queue.name).erlangBinary
    // An earlier removal may have succeeded without an answer.
    _ = try await onAnyNode(
      "true = rabbit_policy:delete(<<\"/\">>, \(name), <<\"stoat\">>) == ok orelse "
        + "rabbit_policy:lookup(<<\"/\">>, \(name)) == not_found, <<>>",
      asking: "the removal of the policy of \(queue.name)")
  }
}
