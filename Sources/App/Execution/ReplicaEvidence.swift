import CanonicalJSON
import Environment
import Harness
import Judging
import Operations
import Store
import SystemControl

/// Stores what the nodes know about a run's queues, before the cluster is stopped or reused. A node
/// that does not answer is left out.
struct ReplicaEvidence: Sendable {
  /// A queue looks at its log every five seconds.
  private static let reclaimTime = Duration.seconds(15)

  private let system: any ReplicaInspection
  private let directory: RunDirectory

  init?(of system: any SystemControl.System, in directory: RunDirectory) {
    guard let inspected = system as? any ReplicaInspection else { return nil }
    self.system = inspected
    self.directory = directory
  }

  /// Whether the run has failed is known only after its clients have gone, so the nodes keep their
  /// states in any case.
  func collect(afterDrainOf queues: [QueuePlan]) async {
    _ = await onEachNode { try await system.copyStates(of: queues, on: $0) }
    let logs = await onEachNode { await system.loggedAlarms(of: $0) }.map(\.value)
    let alarms = AlarmLog(logs.flatMap(\.periods), isComplete: logs.allSatisfy(\.isComplete))
    try? directory.write(AlarmLog.codec.write(alarms).bytes(pretty: true), to: directory.alarms)
    let quorumQueues = queues.filter { $0.kind == .quorum }
    if quorumQueues.isEmpty { return }
    let clock = MonotonicClock()
    var replicas: [ReplicaStorage]
    while true {
      replicas = await onEachNode { try await system.storage(of: quorumQueues, on: $0) }
        .flatMap(\.value)
      guard replicas.contains(where: \.keepsSpace), clock.now() - .zero < Self.reclaimTime,
        (try? await Task.sleep(for: .seconds(1))) != nil
      else { break }
    }
    let text = ReplicaStorage.fileCodec.write(replicas).text(pretty: true)
    try? directory.write(Array(text.utf8), to: directory.storage)
  }

  /// A crash may concern any queue.
  func saveStates(ofFailuresIn run: RunResult) async {
    let hasCrashed = !run.timeline.unexplainedCrashRecords.isEmpty
    func hasFailed(_ queue: QueueResult) -> Bool {
      let violated = queue.findings.filter { $0.judgement == .violated }.map(\.guarantee)
      return violated.contains { queue.concerns($0) || run.verdict != .valid && $0 != .cleanLogs }
    }
    let failing = run.queues.filter { hasCrashed || hasFailed($0) }.map(\.description.id)
    if failing.isEmpty { return }
    for (node, text) in await onEachNode({ try await system.copiedStates(of: failing, on: $0) }) {
      try? RunDirectory.makeDirectories(directory.states)
      try? directory.write(text, to: directory.states(of: node.description))
    }
  }

  private func onEachNode<Value: Sendable>(
    _ ask: @escaping @Sendable (NodeID) async throws -> Value
  ) async -> [(node: NodeID, value: Value)] {
    await withTaskGroup(of: (NodeID, Value)?.self) { group in
      for node in system.nodes { group.addTask { (try? await ask(node)).map { (node, $0) } } }
      var answers: [(node: NodeID, value: Value)] = []
      for await case let answer? in group { answers.append(answer) }
      return answers.sorted { $0.node < $1.node }
    }
  }
}
