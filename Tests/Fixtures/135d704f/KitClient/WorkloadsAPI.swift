import StoatKit

// Generated from the symbol graph of Workloads in release 135d704f. Do not edit.

private func useTypes() {
  let _: [Any.Type] = [WorkloadCatalogue.self]
  let _: [any Sendable.Type] = [ClientRoster.self]
  let _: [any (Sendable & Workload).Type] = [
    ConsumerChurnWorkload.self, DeadLetterWorkload.self, FanOutWorkload.self,
    LinearizableWorkload.self, LockWorkload.self, PushPollWorkload.self, QueueChurnWorkload.self,
    QueueWorkload.self, RequeueWorkload.self, SingleActiveConsumerWorkload.self, TasksWorkload.self,
  ]
}

private func useClientRoster(_ value: inout ClientRoster) {
  _ = \.clients as KeyPath<ClientRoster, [ClientPlan]>
  _ = ClientRoster() as ClientRoster
  value.add(
    some(Int64.self), some(ClientRole.self), on: some(NodeID.self), of: some(QueueID.self),
    some(((ClientID) -> ClientBehaviour).self))
}

private func useConsumerChurnWorkload(_ value: inout ConsumerChurnWorkload) {
  _ = ConsumerChurnWorkload.name as String
  _ = ConsumerChurnWorkload.summary as String
  _ = ConsumerChurnWorkload.parameters as [WorkloadParameter]
  _ =
    ConsumerChurnWorkload(seed: some(UInt64.self), parameters: some(WorkloadSettings.self))
    as ConsumerChurnWorkload
  _ =
    ConsumerChurnWorkload.queues(some([QueuePlan].self), parameters: some(WorkloadSettings.self))
    as [QueuePlan]
  _ =
    value.clients(nodes: some([NodeID].self), queues: some([QueueDescription].self)) as [ClientPlan]
}

private func useDeadLetterWorkload(_ value: inout DeadLetterWorkload) {
  _ = DeadLetterWorkload.name as String
  _ = DeadLetterWorkload.summary as String
  _ = DeadLetterWorkload.parameters as [WorkloadParameter]
  _ =
    DeadLetterWorkload.requirements(of: some(QueuePlan.self), isFaulted: some(Bool.self))
    as Requirements
  _ =
    DeadLetterWorkload(seed: some(UInt64.self), parameters: some(WorkloadSettings.self))
    as DeadLetterWorkload
  _ =
    DeadLetterWorkload.queues(some([QueuePlan].self), parameters: some(WorkloadSettings.self))
    as [QueuePlan]
  _ =
    value.clients(nodes: some([NodeID].self), queues: some([QueueDescription].self)) as [ClientPlan]
}

private func useFanOutWorkload(_ value: inout FanOutWorkload) {
  _ = FanOutWorkload.name as String
  _ = FanOutWorkload.summary as String
  _ = FanOutWorkload.parameters as [WorkloadParameter]
  _ =
    FanOutWorkload(seed: some(UInt64.self), parameters: some(WorkloadSettings.self))
    as FanOutWorkload
  _ =
    FanOutWorkload.queues(some([QueuePlan].self), parameters: some(WorkloadSettings.self))
    as [QueuePlan]
  _ =
    value.clients(nodes: some([NodeID].self), queues: some([QueueDescription].self)) as [ClientPlan]
}

private func useLinearizableWorkload(_ value: inout LinearizableWorkload) {
  _ = LinearizableWorkload.name as String
  _ = LinearizableWorkload.summary as String
  _ = LinearizableWorkload.parameters as [WorkloadParameter]
  _ =
    LinearizableWorkload.requirements(of: some(QueuePlan.self), isFaulted: some(Bool.self))
    as Requirements
  _ =
    LinearizableWorkload(seed: some(UInt64.self), parameters: some(WorkloadSettings.self))
    as LinearizableWorkload
  _ =
    value.clients(nodes: some([NodeID].self), queues: some([QueueDescription].self)) as [ClientPlan]
}

private func useLockWorkload(_ value: inout LockWorkload) {
  _ = LockWorkload.name as String
  _ = LockWorkload.summary as String
  _ = LockWorkload.parameters as [WorkloadParameter]
  _ = LockWorkload.minimumConfirmed as Int
  _ = LockWorkload(seed: some(UInt64.self), parameters: some(WorkloadSettings.self)) as LockWorkload
  _ =
    LockWorkload.queues(some([QueuePlan].self), parameters: some(WorkloadSettings.self))
    as [QueuePlan]
  _ =
    value.clients(nodes: some([NodeID].self), queues: some([QueueDescription].self)) as [ClientPlan]
}

private func usePushPollWorkload(_ value: inout PushPollWorkload) {
  _ = PushPollWorkload.name as String
  _ = PushPollWorkload.summary as String
  _ = PushPollWorkload.parameters as [WorkloadParameter]
  _ =
    PushPollWorkload.requirements(of: some(QueuePlan.self), isFaulted: some(Bool.self))
    as Requirements
  _ =
    PushPollWorkload(seed: some(UInt64.self), parameters: some(WorkloadSettings.self))
    as PushPollWorkload
  _ =
    PushPollWorkload.queues(some([QueuePlan].self), parameters: some(WorkloadSettings.self))
    as [QueuePlan]
  _ =
    value.clients(nodes: some([NodeID].self), queues: some([QueueDescription].self)) as [ClientPlan]
}

private func useQueueChurnWorkload(_ value: inout QueueChurnWorkload) {
  _ = QueueChurnWorkload.name as String
  _ = QueueChurnWorkload.summary as String
  _ = QueueChurnWorkload.parameters as [WorkloadParameter]
  _ =
    QueueChurnWorkload.requirements(of: some(QueuePlan.self), isFaulted: some(Bool.self))
    as Requirements
  _ =
    QueueChurnWorkload(seed: some(UInt64.self), parameters: some(WorkloadSettings.self))
    as QueueChurnWorkload
  _ =
    QueueChurnWorkload.queues(some([QueuePlan].self), parameters: some(WorkloadSettings.self))
    as [QueuePlan]
  _ =
    value.clients(nodes: some([NodeID].self), queues: some([QueueDescription].self)) as [ClientPlan]
}

private func useQueueWorkload(_ value: inout QueueWorkload) {
  _ = QueueWorkload.name as String
  _ = QueueWorkload.summary as String
  _ = QueueWorkload.parameters as [WorkloadParameter]
  _ =
    QueueWorkload(seed: some(UInt64.self), parameters: some(WorkloadSettings.self)) as QueueWorkload
  _ =
    value.clients(nodes: some([NodeID].self), queues: some([QueueDescription].self)) as [ClientPlan]
}

private func useRequeueWorkload(_ value: inout RequeueWorkload) {
  _ = RequeueWorkload.name as String
  _ = RequeueWorkload.summary as String
  _ = RequeueWorkload.parameters as [WorkloadParameter]
  _ =
    RequeueWorkload(seed: some(UInt64.self), parameters: some(WorkloadSettings.self))
    as RequeueWorkload
  _ =
    value.clients(nodes: some([NodeID].self), queues: some([QueueDescription].self)) as [ClientPlan]
}

private func useSingleActiveConsumerWorkload(_ value: inout SingleActiveConsumerWorkload) {
  _ = SingleActiveConsumerWorkload.name as String
  _ = SingleActiveConsumerWorkload.summary as String
  _ = SingleActiveConsumerWorkload.parameters as [WorkloadParameter]
  _ =
    SingleActiveConsumerWorkload(seed: some(UInt64.self), parameters: some(WorkloadSettings.self))
    as SingleActiveConsumerWorkload
  _ =
    SingleActiveConsumerWorkload.queues(
      some([QueuePlan].self), parameters: some(WorkloadSettings.self)) as [QueuePlan]
  _ =
    value.clients(nodes: some([NodeID].self), queues: some([QueueDescription].self)) as [ClientPlan]
}

private func useTasksWorkload(_ value: inout TasksWorkload) {
  _ = TasksWorkload.name as String
  _ = TasksWorkload.summary as String
  _ = TasksWorkload.parameters as [WorkloadParameter]
  _ =
    TasksWorkload(seed: some(UInt64.self), parameters: some(WorkloadSettings.self)) as TasksWorkload
  _ =
    value.clients(nodes: some([NodeID].self), queues: some([QueueDescription].self)) as [ClientPlan]
}

private func useWorkloadCatalogue() {
  _ = WorkloadCatalogue.all as [any Workload.Type]
  _ = WorkloadCatalogue.named(some(String.self)) as (any Workload.Type)?
}

private func useTestPlan() {
  _ = \.clients as KeyPath<TestPlan, [ClientPlan]?>
}
