import StoatKit

// Generated from the symbol graph of Harness in release 135d704f. Do not edit.

private func useJudgement(_ value: inout Judgement) {
  _ = \.verdict as KeyPath<Judgement, Verdict>
  _ = \.name as KeyPath<Judgement, String>
  _ = \.reason as KeyPath<Judgement, String>
  _ = Judgement.unknown(some(String.self))
  _ = Judgement.notExercised(some(String.self))
  _ = Judgement.violated
  switch value {
  case .unknown(let a): _ = a as String
  case .notExercised(let a): _ = a as String
  case .held: break
  default: break
  }
}

private func useWitnessText(_ value: inout WitnessText) {
  _ = \.parts as KeyPath<WitnessText, [WitnessText.Part]>
  _ = WitnessText(some(String.self)) as WitnessText
  _ = \.description as KeyPath<WitnessText, String>
  _ = (some(WitnessText.self) + some(WitnessText.self)) as WitnessText
  value += some(WitnessText.self)
  _ = WitnessText(stringLiteral: some(String.self)) as WitnessText
  _ = WitnessText(stringInterpolation: some(WitnessText.StringInterpolation.self)) as WitnessText
}

private func useWitnessTextPart(_ value: inout WitnessText.Part) {
  _ = \.description as KeyPath<WitnessText.Part, String>
  _ = WitnessText.Part.words(some(String.self))
  _ = WitnessText.Part.message(some(MessageID.self))
  _ = WitnessText.Part.operation(some(OperationID.self), noun: some(String.self))
  _ = WitnessText.Part.publisher(
    some(ClientID.self), of: some(MessageID.self), on: some(NodeID?.self))
  _ = WitnessText.Part.session(some(SessionID.self), owner: some(SessionOpening?.self))
  _ = WitnessText.Part.tag(some(UInt64.self))
  if case .tag(let a) = value { _ = a as UInt64 }
  switch value {
  case .words(let a): _ = a as String
  case .message(let a): _ = a as MessageID
  case .operation(let a, let b): _ = (a, b) as (OperationID, String)
  case .publisher(let a, let b, let c): _ = (a, b, c) as (ClientID, MessageID, NodeID?)
  case .session(let a, let b): _ = (a, b) as (SessionID, SessionOpening?)
  default: break
  }
}

private func useWitnessTextStringInterpolation(_ value: inout WitnessText.StringInterpolation) {
  _ =
    WitnessText.StringInterpolation(
      literalCapacity: some(Int.self), interpolationCount: some(Int.self))
    as WitnessText.StringInterpolation
  value.appendLiteral(some(String.self))
  value.appendInterpolation(some(String.self))
  value.appendInterpolation(some(Int.self))
  value.appendInterpolation(some(NodeID.self))
  value.appendInterpolation(some(MessageID.self))
  value.appendInterpolation(some(OperationID.self))
  value.appendInterpolation(dequeue: some(Int32.self))
  value.appendInterpolation(drain: some(Int32.self))
  value.appendInterpolation(
    some(ClientID.self), publishing: some(MessageID.self), on: some(NodeID?.self))
  value.appendInterpolation(some(SessionID.self), of: some(SessionOpening?.self))
  value.appendInterpolation(asTag: some(UInt64.self))
  value.appendInterpolation(some(WitnessText.self))
}

private func useFault(_ value: inout Fault) {
  _ = \.name as KeyPath<Fault, String>
  _ = \.kind as KeyPath<Fault, FaultKind>
  _ = \.target as KeyPath<Fault, FaultTarget?>
  _ = Fault.partition(some(Partition.self))
  _ = Fault.cutClients(some(FaultTarget.self))
  _ = Fault.slowLinks(some(FaultTarget.self), some(LinkConditions.self))
  _ = Fault.heal(some(FaultID?.self))
  _ = Fault.resetClients(some(FaultTarget.self))
  _ = Fault.kill(some(FaultTarget.self))
  _ = Fault.killHost(some(FaultTarget.self))
  _ = Fault.stop(some(FaultTarget.self))
  _ = Fault.start(some(FaultTarget.self))
  _ = Fault.restart(some(FaultTarget.self))
  _ = Fault.upgrade(some(FaultTarget.self))
  _ = Fault.pause(some(FaultTarget.self))
  _ = Fault.resume(some(FaultTarget.self))
  _ = Fault.setMirroring(some(Mirroring.self))
  _ = Fault.transferLeader(some(QueueKind.self), some(FaultTarget.self))
  _ = Fault.powerLoss(some(FaultTarget.self), some(FaultOptions.self))
  _ = Fault.slowDisk(some(FaultTarget.self), some(FaultOptions.self))
  _ = Fault.diskFull(some(FaultTarget.self))
  _ = Fault.diskError(some(FaultTarget.self), some(FaultOptions.self))
  _ = Fault.memoryAlarm(some(FaultTarget.self))
  _ = Fault.diskAlarm(some(FaultTarget.self))
  _ = Fault.wipe(some(FaultTarget.self))
  _ = Fault.addMember(some(FaultTarget.self))
  _ = Fault.removeMember(some(FaultTarget.self))
  _ = Fault.replaceNode(some(FaultTarget.self))
  _ = Fault.drain(some(FaultTarget.self))
  _ = Fault.revive(some(FaultTarget.self))
  _ = Fault.killForever(some(FaultTarget.self))
  _ = Fault.resetLinks(some(FaultTarget.self))
  _ = Fault.cutLink(some(FaultTarget.self))
  _ = Fault.enableFeatureFlags
  switch value {
  case .partition(let a): _ = a as Partition
  case .cutClients(let a): _ = a as FaultTarget
  case .slowLinks(let a, let b): _ = (a, b) as (FaultTarget, LinkConditions)
  case .heal(let a): _ = a as FaultID?
  case .resetClients(let a): _ = a as FaultTarget
  case .kill(let a): _ = a as FaultTarget
  case .killHost(let a): _ = a as FaultTarget
  case .stop(let a): _ = a as FaultTarget
  case .start(let a): _ = a as FaultTarget
  case .restart(let a): _ = a as FaultTarget
  case .upgrade(let a): _ = a as FaultTarget
  case .pause(let a): _ = a as FaultTarget
  case .resume(let a): _ = a as FaultTarget
  case .setMirroring(let a): _ = a as Mirroring
  case .transferLeader(let a, let b): _ = (a, b) as (QueueKind, FaultTarget)
  case .powerLoss(let a, let b): _ = (a, b) as (FaultTarget, FaultOptions)
  case .slowDisk(let a, let b): _ = (a, b) as (FaultTarget, FaultOptions)
  case .diskFull(let a): _ = a as FaultTarget
  case .diskError(let a, let b): _ = (a, b) as (FaultTarget, FaultOptions)
  case .memoryAlarm(let a): _ = a as FaultTarget
  case .diskAlarm(let a): _ = a as FaultTarget
  case .wipe(let a): _ = a as FaultTarget
  case .addMember(let a): _ = a as FaultTarget
  case .removeMember(let a): _ = a as FaultTarget
  case .replaceNode(let a): _ = a as FaultTarget
  case .drain(let a): _ = a as FaultTarget
  case .revive(let a): _ = a as FaultTarget
  case .killForever(let a): _ = a as FaultTarget
  case .resetLinks(let a): _ = a as FaultTarget
  case .cutLink(let a): _ = a as FaultTarget
  case .synchronise: break
  default: break
  }
}

private func usePartition(_ value: inout Partition) {
  _ = Partition.isolate(some(FaultTarget.self))
  _ = Partition.bridge(some(FaultTarget.self))
  _ = Partition.oneWay(some(FaultTarget.self), onlyStream: some(Bool.self))
  _ = Partition.ring
  switch value {
  case .isolate(let a): _ = a as FaultTarget
  case .bridge(let a): _ = a as FaultTarget
  case .oneWay(let a, let b): _ = (a, b) as (FaultTarget, Bool)
  default: break
  }
}

private func useFaultOptionKey() {
  _ = FaultOptionKey<UnsyncedData>.unsynced as FaultOptionKey<UnsyncedData>
  _ = FaultOptionKey<Duration>.syncDelay as FaultOptionKey<Duration>
  _ = FaultOptionKey<Duration>.writeDelay as FaultOptionKey<Duration>
  _ = FaultOptionKey<[DiskOperation]>.operations as FaultOptionKey<Array<DiskOperation>>
}

private func useFaultOptions(_ value: inout FaultOptions) {
  _ = FaultOptions() as FaultOptions
  _ = value[some(FaultOptionKey<Duration>.self)] as Duration
  _ = value.setting(some(FaultOptionKey<Duration>.self), to: some(Duration.self)) as FaultOptions
}

private func useTrigger(_ value: inout Trigger) {
  _ = \.latest as KeyPath<Trigger, Duration>
  _ = Trigger.at(some(Duration.self))
  _ = Trigger.on(some(Occasion.self), delay: some(Duration.self), bound: some(Duration.self))
  if case .on(let a, let b, let c) = value { _ = (a, b, c) as (Occasion, Duration, Duration) }
  switch value {
  case .at(let a): _ = a as Duration
  default: break
  }
}

private func useOccasion(_ value: inout Occasion) {
  _ = Occasion.leaderChange(some(QueueKind.self))
  _ = Occasion.unsynchronised(some(QueueKind.self))
  _ = Occasion.unconfirmed(some(QueueKind.self), count: some(Int.self))
  _ = Occasion.proved(some(FaultID.self))
  _ = Occasion.milestone(some(Milestone.self))
  if case .milestone(let a) = value { _ = a as Milestone }
  switch value {
  case .leaderChange(let a): _ = a as QueueKind
  case .unsynchronised(let a): _ = a as QueueKind
  case .unconfirmed(let a, let b): _ = (a, b) as (QueueKind, Int)
  case .proved(let a): _ = a as FaultID
  default: break
  }
}

private func useTriggerStart(_ value: inout TriggerStart) {
  _ = TriggerStart.time(some(Duration.self))
  _ = TriggerStart.step(some(FaultID.self))
  if case .step(let a) = value { _ = a as FaultID }
  switch value {
  case .time(let a): _ = a as Duration
  default: break
  }
}

private func useFaultStep() {
  _ = \.id as WritableKeyPath<FaultStep, FaultID>
  _ = \.trigger as WritableKeyPath<FaultStep, Trigger>
  _ = \.fault as WritableKeyPath<FaultStep, Fault>
  _ = \.isOptional as WritableKeyPath<FaultStep, Bool>
  _ = \.armedFrom as WritableKeyPath<FaultStep, TriggerStart?>
  _ =
    FaultStep(
      id: some(FaultID.self), trigger: some(Trigger.self), fault: some(Fault.self),
      isOptional: some(Bool.self), armedFrom: some(TriggerStart?.self)) as FaultStep
  _ =
    FaultStep(id: some(FaultID.self), trigger: some(Trigger.self), fault: some(Fault.self))
    as FaultStep
  _ =
    FaultStep(id: some(FaultID.self), at: some(Duration.self), fault: some(Fault.self)) as FaultStep
}

private func useFaultSchedule() {
  _ = \.name as WritableKeyPath<FaultSchedule, String>
  _ = \.steps as WritableKeyPath<FaultSchedule, [FaultStep]>
  _ = FaultSchedule(name: some(String.self), steps: some([FaultStep].self)) as FaultSchedule
}

private func useFaultTarget(_ value: inout FaultTarget) {
  _ = \.words as KeyPath<FaultTarget, String>
  _ = FaultTarget.node(some(NodeID.self))
  _ = FaultTarget.leader(some(QueueKind.self))
  _ = FaultTarget.mirror(some(QueueKind.self))
  _ = FaultTarget.oldestMirror(some(QueueKind.self))
  _ = FaultTarget.sameAs(some(FaultID.self))
  _ = FaultTarget.list(some([FaultTarget].self))
  _ = FaultTarget.trigger
  switch value {
  case .node(let a): _ = a as NodeID
  case .leader(let a): _ = a as QueueKind
  case .mirror(let a): _ = a as QueueKind
  case .oldestMirror(let a): _ = a as QueueKind
  case .sameAs(let a): _ = a as FaultID
  case .list(let a): _ = a as [FaultTarget]
  case .random, .minority, .half, .all: break
  default: break
  }
}

private func useTargetDraws(_ value: inout TargetDraws) {
  _ = TargetDraws(seed: some(UInt64.self), step: some(FaultID.self)) as TargetDraws
  _ = value.shuffled(some([NodeID].self)) as [NodeID]
  _ = value.resolve(some(FaultTarget.self), among: some([NodeID].self)) as [NodeID]?
}

private func useLinkConditions() {
  _ = \.delay as WritableKeyPath<LinkConditions, Duration>
  _ = \.jitter as WritableKeyPath<LinkConditions, Duration>
  _ = \.bandwidth as WritableKeyPath<LinkConditions, Int>
  _ = \.stallEvery as WritableKeyPath<LinkConditions, Duration>
  _ = \.stallFor as WritableKeyPath<LinkConditions, Duration>
  _ = \.packets as WritableKeyPath<LinkConditions, PacketConditions>
  _ =
    LinkConditions(
      delay: some(Duration.self), jitter: some(Duration.self), bandwidth: some(Int.self),
      stallEvery: some(Duration.self), stallFor: some(Duration.self),
      packets: some(PacketConditions.self)) as LinkConditions
  _ = LinkConditions() as LinkConditions
}

private func usePacketConditions() {
  _ = \.lost as WritableKeyPath<PacketConditions, Int>
  _ = \.doubled as WritableKeyPath<PacketConditions, Int>
  _ = \.reordered as WritableKeyPath<PacketConditions, Int>
  _ =
    PacketConditions(lost: some(Int.self), doubled: some(Int.self), reordered: some(Int.self))
    as PacketConditions
  _ = PacketConditions() as PacketConditions
  _ = \.isHarmful as KeyPath<PacketConditions, Bool>
}

private func useClusterPlan() {
  _ = \.nodes as WritableKeyPath<ClusterPlan, Int>
  _ = \.partitionHandling as WritableKeyPath<ClusterPlan, PartitionHandling>
  _ = \.netTick as WritableKeyPath<ClusterPlan, Duration>
  _ = \.bootDeadline as WritableKeyPath<ClusterPlan, Duration>
  _ =
    ClusterPlan(
      nodes: some(Int.self), partitionHandling: some(PartitionHandling.self),
      netTick: some(Duration.self), bootDeadline: some(Duration.self)) as ClusterPlan
}

private func useQueuePlan() {
  _ = \.id as WritableKeyPath<QueuePlan, QueueID>
  _ = \.name as WritableKeyPath<QueuePlan, String>
  _ = \.kind as WritableKeyPath<QueuePlan, QueueKind>
  _ = \.mirroring as WritableKeyPath<QueuePlan, Mirroring>
  _ = \.groupSize as WritableKeyPath<QueuePlan, Int>
  _ = \.options as WritableKeyPath<QueuePlan, QueueOptions>
  _ = \.required as WritableKeyPath<QueuePlan, [Guarantee]>
  _ = \.claimed as WritableKeyPath<QueuePlan, [Guarantee]>
  _ =
    QueuePlan(
      id: some(QueueID.self), name: some(String.self), kind: some(QueueKind.self),
      mirroring: some(Mirroring.self), groupSize: some(Int.self), options: some(QueueOptions.self),
      required: some([Guarantee].self), claimed: some([Guarantee].self)) as QueuePlan
  _ =
    QueuePlan(
      id: some(QueueID.self), name: some(String.self), kind: some(QueueKind.self),
      mirroring: some(Mirroring.self), groupSize: some(Int.self), required: some([Guarantee].self))
    as QueuePlan
  _ = \.requirements as WritableKeyPath<QueuePlan, Requirements>
  _ = \.description as KeyPath<QueuePlan, QueueDescription>
}

private func useQueueOptions() {
  _ = \.messageTTL as WritableKeyPath<QueueOptions, Duration>
  _ = \.deadLetters as WritableKeyPath<QueueOptions, QueueID?>
  _ = \.deadLettersSurely as WritableKeyPath<QueueOptions, Bool>
  _ = \.singleActiveConsumer as WritableKeyPath<QueueOptions, Bool>
  _ = \.expiry as WritableKeyPath<QueueOptions, Duration>
  _ = \.deliveryLimit as WritableKeyPath<QueueOptions, Int>
  _ =
    QueueOptions(
      messageTTL: some(Duration.self), deadLetters: some(QueueID?.self),
      deadLettersSurely: some(Bool.self), singleActiveConsumer: some(Bool.self),
      expiry: some(Duration.self), deliveryLimit: some(Int.self)) as QueueOptions
  _ = QueueOptions() as QueueOptions
}
