import StoatKit

// Generated from the symbol graph of Harness in release 135d704f. Do not edit.

private func useMirroring() {
  _ = \.replicas as WritableKeyPath<Mirroring, Int>
  _ = \.syncMode as WritableKeyPath<Mirroring, SyncMode>
  _ = \.promoteOnFailure as WritableKeyPath<Mirroring, Promotion>
  _ = \.named as WritableKeyPath<Mirroring, [NodeID]>
  _ =
    Mirroring(
      replicas: some(Int.self), syncMode: some(SyncMode.self),
      promoteOnFailure: some(Promotion.self), named: some([NodeID].self)) as Mirroring
  _ =
    Mirroring(
      replicas: some(Int.self), syncMode: some(SyncMode.self),
      promoteOnFailure: some(Promotion.self)) as Mirroring
}

private func useGeneratorRequirements<Subject: Generator>(_ value: inout Subject) {
  _ = value.next(in: some(Situation.self)) as Step
}

private func useSituation() {
  _ = \.now as WritableKeyPath<Situation, Instant>
  _ = \.loadBegan as WritableKeyPath<Situation, Instant>
  _ = \.outstanding as WritableKeyPath<Situation, Int>
  _ = \.isOpen as WritableKeyPath<Situation, Bool>
  _ =
    Situation(
      now: some(Instant.self), loadBegan: some(Instant.self), outstanding: some(Int.self),
      isOpen: some(Bool.self)) as Situation
}

private func useStep(_ value: inout Step) {
  _ = Step.invoke(some(Request.self), due: some(Instant?.self))
  _ = Step.invoke(some(Request.self))
  _ = Step.wait(until: some(Instant.self))
  _ = Step.exhausted
  switch value {
  case .invoke(let a, let b): _ = (a, b) as (Request, Instant?)
  case .wait(let a): _ = a as Instant
  default: break
  }
}

private func useRequest(_ value: inout Request) {
  _ = Request.publish(bytes: some(Int.self))
  _ = Request.get
  switch value {
  case .publish(let a): _ = a as Int
  default: break
  }
}

private func usePublishes(_ value: inout Publishes) {
  _ =
    Publishes(
      seed: some(UInt64.self), client: some(UInt32.self), bytes: some(ClosedRange<Int64>.self))
    as Publishes
  _ = value.next(in: some(Situation.self)) as Step
}

private func usePaced(_ value: inout Paced<Publishes>) {
  _ =
    Paced<Publishes>(
      some(Publishes.self), interval: some(Duration.self), seed: some(UInt64.self),
      client: some(UInt32.self)) as Paced<Publishes>
  _ = value.next(in: some(Situation.self)) as Step
}

private func useLimited(_ value: inout Limited<Publishes>) {
  _ = Limited<Publishes>(some(Publishes.self), count: some(Int.self)) as Limited<Publishes>
  _ = value.next(in: some(Situation.self)) as Step
}

private func useWindowed(_ value: inout Windowed<Publishes>) {
  _ =
    Windowed<Publishes>(some(Publishes.self), limit: some(Int.self), retry: some(Duration.self))
    as Windowed<Publishes>
  _ = Windowed<Publishes>(some(Publishes.self), limit: some(Int.self)) as Windowed<Publishes>
  _ = value.next(in: some(Situation.self)) as Step
}

private func useThoughtful(_ value: inout Thoughtful<Publishes>) {
  _ = Thoughtful<Publishes>(some(Publishes.self), for: some(Duration.self)) as Thoughtful<Publishes>
  _ = value.next(in: some(Situation.self)) as Step
}

private func useRequirements(_ value: inout Requirements) {
  _ = \.required as WritableKeyPath<Requirements, [Guarantee]>
  _ = \.claimed as WritableKeyPath<Requirements, [Guarantee]>
  _ =
    Requirements(required: some([Guarantee].self), claimed: some([Guarantee].self)) as Requirements
  _ = Requirements() as Requirements
  _ = Requirements.usual(of: some(QueueKind.self), isFaulted: some(Bool.self)) as Requirements
  _ = value.concern(some(Guarantee.self)) as Bool
  value.set(some(Guarantee.self), isRequired: some(Bool.self))
}

private func useRequirementChange() {
  _ = \.kind as WritableKeyPath<RequirementChange, QueueKind?>
  _ = \.guarantee as WritableKeyPath<RequirementChange, Guarantee>
  _ = \.isRequired as WritableKeyPath<RequirementChange, Bool>
  _ =
    RequirementChange(
      kind: some(QueueKind?.self), guarantee: some(Guarantee.self), isRequired: some(Bool.self))
    as RequirementChange
}

private func useTestPlan() {
  _ = TestPlan.formatVersion as Int
  _ = \.name as WritableKeyPath<TestPlan, String>
  _ = \.seed as WritableKeyPath<TestPlan, UInt64>
  _ = \.generatorVersion as WritableKeyPath<TestPlan, Int>
  _ = \.cluster as WritableKeyPath<TestPlan, ClusterPlan>
  _ = \.leader as WritableKeyPath<TestPlan, NodeID>
  _ = \.queues as WritableKeyPath<TestPlan, [QueuePlan]>
  _ = \.workload as WritableKeyPath<TestPlan, WorkloadPlan>
  _ = \.schedule as WritableKeyPath<TestPlan, FaultSchedule>
  _ = \.load as WritableKeyPath<TestPlan, Duration>
  _ = \.loadExtension as WritableKeyPath<TestPlan, Duration>
  _ = \.deadlines as WritableKeyPath<TestPlan, Deadlines>
  _ = \.criteria as WritableKeyPath<TestPlan, Criteria>
  _ =
    TestPlan(
      name: some(String.self), seed: some(UInt64.self), generatorVersion: some(Int.self),
      cluster: some(ClusterPlan.self), leader: some(NodeID.self), queues: some([QueuePlan].self),
      workload: some(WorkloadPlan.self), schedule: some(FaultSchedule.self),
      load: some(Duration.self), deadlines: some(Deadlines.self), criteria: some(Criteria.self))
    as TestPlan
  _ =
    TestPlan(
      name: some(String.self), seed: some(UInt64.self), cluster: some(ClusterPlan.self),
      leader: some(NodeID.self), queues: some([QueuePlan].self), workload: some(WorkloadPlan.self),
      schedule: some(FaultSchedule.self), load: some(Duration.self),
      deadlines: some(Deadlines.self), criteria: some(Criteria.self)) as TestPlan
  _ = \.nodes as KeyPath<TestPlan, [NodeID]>
  _ = \.queueDescriptions as KeyPath<TestPlan, [QueueDescription]>
}

private func useWorkloadPlan() {
  _ = \.name as WritableKeyPath<WorkloadPlan, String>
  _ = \.settings as WritableKeyPath<WorkloadPlan, WorkloadSettings>
  _ = WorkloadPlan(name: some(String.self), settings: some(WorkloadSettings.self)) as WorkloadPlan
}

private func useDeadlines() {
  _ = \.open as WritableKeyPath<Deadlines, Duration>
  _ = \.operation as WritableKeyPath<Deadlines, Duration>
  _ = \.confirm as WritableKeyPath<Deadlines, Duration>
  _ = \.recovery as WritableKeyPath<Deadlines, Duration>
  _ = \.drain as WritableKeyPath<Deadlines, Duration>
  _ =
    Deadlines(
      open: some(Duration.self), operation: some(Duration.self), confirm: some(Duration.self),
      recovery: some(Duration.self), drain: some(Duration.self)) as Deadlines
}

private func useWorkload() {
  _ =
    CountedWorkload.requirements(of: some(QueuePlan.self), isFaulted: some(Bool.self))
    as Requirements
  _ = CountedWorkload.minimumConfirmed as Int
  _ =
    CountedWorkload.queues(some([QueuePlan].self), parameters: some(WorkloadSettings.self))
    as [QueuePlan]
}

private func useWorkloadRequirements<Subject: Workload>(_ value: inout Subject) {
  _ = Subject.name as String
  _ = Subject.summary as String
  _ = Subject.parameters as [WorkloadParameter]
  _ = Subject.requirements(of: some(QueuePlan.self), isFaulted: some(Bool.self)) as Requirements
  _ = Subject.minimumConfirmed as Int
  _ = Subject.queues(some([QueuePlan].self), parameters: some(WorkloadSettings.self)) as [QueuePlan]
  _ = Subject(seed: some(UInt64.self), parameters: some(WorkloadSettings.self)) as Subject
  _ =
    value.clients(nodes: some([NodeID].self), queues: some([QueueDescription].self)) as [ClientPlan]
}

private func useWorkloadParameter() {
  _ = \.name as WritableKeyPath<WorkloadParameter, String>
  _ = \.defaultValue as WritableKeyPath<WorkloadParameter, Int64>
  _ = \.range as WritableKeyPath<WorkloadParameter, ClosedRange<Int64>>
  _ = \.help as WritableKeyPath<WorkloadParameter, String>
  _ =
    WorkloadParameter(
      some(String.self), some(Int64.self), in: some(ClosedRange<Int64>.self), some(String.self))
    as WorkloadParameter
}

private func useWorkloadSettings(_ value: inout WorkloadSettings) {
  _ = \.entries as WritableKeyPath<WorkloadSettings, [WorkloadSettings.Entry]>
  _ = WorkloadSettings(some([WorkloadSettings.Entry].self)) as WorkloadSettings
  _ = WorkloadSettings(defaultsOf: some([WorkloadParameter].self)) as WorkloadSettings
  _ = value[some(String.self)] as Int64
  value[some(String.self)] = some(Int64.self)
}

private func useWorkloadSettingsEntry() {
  _ = \.name as WritableKeyPath<WorkloadSettings.Entry, String>
  _ = \.value as WritableKeyPath<WorkloadSettings.Entry, Int64>
  _ = WorkloadSettings.Entry(some(String.self), some(Int64.self)) as WorkloadSettings.Entry
}

private func useClientPlan() {
  _ = \.description as WritableKeyPath<ClientPlan, ClientDescription>
  _ = \.behaviour as WritableKeyPath<ClientPlan, ClientBehaviour>
  _ = \.connectionOwner as WritableKeyPath<ClientPlan, ClientID?>
  _ = ClientPlan(some(ClientDescription.self), some(ClientBehaviour.self)) as ClientPlan
}

private func useClientBehaviour(_ value: inout ClientBehaviour) {
  _ = ClientBehaviour.publish(some((any Generator).self))
  _ = ClientBehaviour.consume(some(Consumption.self))
  if case .consume(let a) = value { _ = a as Consumption }
  switch value {
  case .publish(let a): _ = a as any Generator
  default: break
  }
}

private func useConsumption() {
  _ = \.supply as WritableKeyPath<Consumption, Consumption.Supply>
  _ = \.hold as WritableKeyPath<Consumption, Duration>
  _ = \.answers as WritableKeyPath<Consumption, AnswerMix>
  _ =
    Consumption(
      supply: some(Consumption.Supply.self), hold: some(Duration.self),
      answers: some(AnswerMix.self)) as Consumption
  _ = Consumption(supply: some(Consumption.Supply.self), hold: some(Duration.self)) as Consumption
  _ = Consumption(prefetch: some(Int.self), hold: some(Duration.self)) as Consumption
}

private func useConsumptionSupply(_ value: inout Consumption.Supply) {
  _ = Consumption.Supply.push(prefetch: some(Int.self))
  _ = Consumption.Supply.get(pause: some(Duration.self))
  if case .get(let a) = value { _ = a as Duration }
  switch value {
  case .push(let a): _ = a as Int
  default: break
  }
}

private func useAnswerMix(_ value: inout AnswerMix) {
  _ = \.seed as WritableKeyPath<AnswerMix, UInt64>
  _ = \.requeued as WritableKeyPath<AnswerMix, Int>
  _ = \.rejected as WritableKeyPath<AnswerMix, Int>
  _ = \.discarded as WritableKeyPath<AnswerMix, Int>
  _ = \.dropped as WritableKeyPath<AnswerMix, Int>
  _ =
    AnswerMix(
      seed: some(UInt64.self), requeued: some(Int.self), rejected: some(Int.self),
      discarded: some(Int.self), dropped: some(Int.self)) as AnswerMix
  _ = AnswerMix() as AnswerMix
  _ = value.choice(of: some(ClientID.self), number: some(UInt64.self)) as AnswerMix.Choice
}

private func useAnswerMixChoice(_ value: inout AnswerMix.Choice) {
  _ = AnswerMix.Choice.settle(some(SettlementKind.self))
  _ = AnswerMix.Choice.drop
  switch value {
  case .settle(let a): _ = a as SettlementKind
  default: break
  }
}
