import StoatKit

// Generated from the symbol graph of Harness in release 135d704f. Do not edit.

private func useTypes() {
  let _: [any (CaseIterable & Comparable & Hashable & RawRepresentable & Sendable).Type] = [
    Verdict.self
  ]
  let _:
    [any (CaseIterable & CustomStringConvertible & Hashable & RawRepresentable & Sendable).Type] = [
      Guarantee.self
    ]
  let _: [any (CaseIterable & Hashable & RawRepresentable & Sendable).Type] = [
    DiskOperation.self, ExerciseKind.self, FaultKind.self, MeasureName.self, Milestone.self,
    PartitionHandling.self, Promotion.self, RequeuePolicy.self, Restoration.self, SyncMode.self,
    UnsyncedData.self,
  ]
  let _:
    [any (
      CustomStringConvertible & ExpressibleByStringInterpolation & ExpressibleByStringLiteral
        & Hashable & Sendable
    ).Type] = [WitnessText.self]
  let _: [any (CustomStringConvertible & Hashable & Sendable).Type] = [
    Exercise.self, MeasureKey.self, WitnessText.Part.self,
  ]
  let _: [any (Error & Hashable & Sendable).Type] = [CheckerFailure.self]
  let _: [any (Generator & Sendable).Type] = [
    Limited<Publishes>.self, Paced<Publishes>.self, Publishes.self, Thoughtful<Publishes>.self,
    Windowed<Publishes>.self,
  ]
  let _: [any (Hashable & Sendable).Type] = [
    AnswerMix.self, AnswerMix.Choice.self, CheckerReport.self, ClusterPlan.self, Consumption.self,
    Consumption.Supply.self, Criteria.self, Deadlines.self, Fault.self, FaultOptions.self,
    FaultSchedule.self, FaultStep.self, FaultTarget.self, Finding.self, Judgement.self,
    LinkConditions.self, Measure.self, MeasureValue.self, Mirroring.self, Occasion.self,
    PacketConditions.self, Partition.self, QueueOptions.self, QueuePlan.self, Request.self,
    RequirementChange.self, Requirements.self, Situation.self, Step.self, TargetDraws.self,
    TestPlan.self, Trigger.self, TriggerStart.self, Witness.self, WorkloadParameter.self,
    WorkloadPlan.self, WorkloadSettings.self, WorkloadSettings.Entry.self,
  ]
  let _: [any Sendable.Type] = [
    ClientBehaviour.self, ClientPlan.self, FaultOptionKey<Duration>.self,
  ]
  let _: [any StringInterpolationProtocol.Type] = [WitnessText.StringInterpolation.self]
}

private func useDiskOperation(_ value: inout DiskOperation) {
  _ = DiskOperation(rawValue: some(String.self)) as DiskOperation?
  _ = DiskOperation.sync
  switch value {
  case .read, .write: break
  default: break
  }
}

private func useExerciseKind(_ value: inout ExerciseKind) {
  _ = ExerciseKind(rawValue: some(String.self)) as ExerciseKind?
  _ = value.words(some(Int.self)) as String
  _ = ExerciseKind.auditedQueues
  switch value {
  case .confirmedMessages, .deliveries, .repeats, .deliveriesGivenBack, .holdsThatCouldOverlap,
    .settledAcks, .orderedPairs, .deadLetters, .proofsOfEmptiness, .drainAttempts,
    .answeredDequeues, .emptyAnswers, .answeredPublishes, .returnedMessages, .offeredPublishes,
    .offeredMilliseconds, .fullConsumers, .readLogs, .countedReplicas, .effects, .settledEffects,
    .readyMessages, .returnsJudged, .placedDeliveries, .promotions:
    break
  default: break
  }
}

private func useFaultKind(_ value: inout FaultKind) {
  _ = FaultKind(rawValue: some(String.self)) as FaultKind?
  _ = \.isRestoring as KeyPath<FaultKind, Bool>
  _ = \.lasts as KeyPath<FaultKind, Bool>
  _ = \.endedBy as KeyPath<FaultKind, FaultKind?>
  _ = FaultKind.cutLink
  switch value {
  case .isolate, .bridge, .ring, .oneWay, .oneWayStream, .cutClients, .slowLinks, .heal,
    .resetClients, .kill, .killHost, .stop, .start, .restart, .upgrade, .pause, .resume,
    .setMirroring, .synchronise, .transferLeader, .powerLoss, .slowDisk, .diskFull, .diskError,
    .memoryAlarm, .diskAlarm, .wipe, .addMember, .removeMember, .replaceNode, .drain, .revive,
    .enableFeatureFlags, .killForever, .resetLinks:
    break
  default: break
  }
}

private func useMeasureName(_ value: inout MeasureName) {
  _ = MeasureName(rawValue: some(String.self)) as MeasureName?
  _ = MeasureName.longestWithoutKept
  switch value {
  case .attempts, .confirmed, .delivered, .lost, .deadLettered, .recovered, .vanished, .refused,
    .returned, .undrained, .undrainedConfirmed, .doubtful, .droppedByPolicy, .lostByClientChoice,
    .droppedAfterDelivery, .resent, .duplicatedByResend, .unflagged, .redelivered, .undecided,
    .flaggedFirstDeliveries, .unreturned, .phantom, .corrupt, .outOfOrder, .overlappingHolds,
    .deliveredAfterAck, .failedYetDelivered, .resurrected, .droppedUnacknowledged, .lostDeadLetter,
    .deadLetteredAgain, .deadLettersIn, .deadLettersOut, .overPrefetch, .deliveries,
    .firstDeliveries, .duplicated, .repeats, .flaggedRepeats, .unflaggedRepeats, .possibleOverlaps,
    .takenInDoubt, .refutedProofs, .effects, .ackedAgain, .mostAcks, .effectsAfterSettledAck,
    .emptyAnswers, .overtakingDeliveries, .overtaken, .mostOvertaken, .answeredDequeues,
    .dequeuesInDoubt, .drainsInDoubt, .answers, .multipleAnswers, .nacked, .returns, .unanswered,
    .mostWaiting, .longestUnavailability:
    break
  default: break
  }
}

private func useMilestone(_ value: inout Milestone) {
  _ = Milestone(rawValue: some(String.self)) as Milestone?
  _ = Milestone.boot
  switch value {
  case .electionStarted, .electionWon, .snapshotTaken, .snapshotInstalled: break
  default: break
  }
}

private func usePartitionHandling(_ value: inout PartitionHandling) {
  _ = PartitionHandling(rawValue: some(String.self)) as PartitionHandling?
  _ = PartitionHandling.pauseIfAllDown
  switch value {
  case .ignore, .pauseMinority, .autoheal: break
  default: break
  }
}

private func usePromotion(_ value: inout Promotion) {
  _ = Promotion(rawValue: some(String.self)) as Promotion?
  _ = Promotion.whenSynced
  switch value {
  case .always: break
  default: break
  }
}

private func useRequeuePolicy(_ value: inout RequeuePolicy) {
  _ = RequeuePolicy(rawValue: some(String.self)) as RequeuePolicy?
  _ = RequeuePolicy.declared(by: some(QueueKind.self), of: some(String.self)) as RequeuePolicy
  _ =
    RequeuePolicy.declared(
      by: some(QueueKind.self), of: some(String.self), hasDeliveryLimit: some(Bool.self))
    as RequeuePolicy
  _ = RequeuePolicy.back
  switch value {
  case .original, .front: break
  default: break
  }
}

private func useRestoration(_ value: inout Restoration) {
  _ = Restoration(rawValue: some(String.self)) as Restoration?
  _ = Restoration.resume
  switch value {
  case .heal, .start: break
  default: break
  }
}

private func useSyncMode(_ value: inout SyncMode) {
  _ = SyncMode(rawValue: some(String.self)) as SyncMode?
  _ = SyncMode.automatic
  switch value {
  case .manual: break
  default: break
  }
}

private func useUnsyncedData(_ value: inout UnsyncedData) {
  _ = UnsyncedData(rawValue: some(String.self)) as UnsyncedData?
  _ = UnsyncedData.tear
  switch value {
  case .drop: break
  default: break
  }
}

private func useVerdict(_ value: inout Verdict) {
  _ = Verdict(rawValue: some(String.self)) as Verdict?
  _ = (some(Verdict.self) < some(Verdict.self)) as Bool
  _ = \.exitCode as KeyPath<Verdict, Int32>
  _ = Verdict.invalid
  switch value {
  case .valid, .unknown: break
  default: break
  }
}

private func useGuarantee(_ value: inout Guarantee, hasher: inout Hasher) {
  _ =
    Guarantee(
      some(String.self), promise: some(String.self), violation: some(String.self),
      violations: some(String.self)) as Guarantee
  _ = Guarantee.allCases as [Guarantee]
  _ = Guarantee(rawValue: some(String.self)) as Guarantee?
  _ = \.rawValue as KeyPath<Guarantee, String>
  _ = (some(Guarantee.self) == some(Guarantee.self)) as Bool
  value.hash(into: &hasher)
  _ = \.description as KeyPath<Guarantee, String>
  _ =
    [
      .atLeastOnce, .deadLetters, .integrity, .flaggedRedelivery, .noResurrection, .exclusiveHold,
      .channelOrder, .prefetch, .confirmProtocol, .deliveryProtocol, .boundedUnavailability,
      .eventualDrain, .cleanLogs, .linearizableFIFO, .linearizableBag, .feasibleChains,
      .emptyWhileReady, .exactlyOnceEffect, .requeuePosition, .replicasAgree, .oldestPromoted,
      .noOrphans, .clusterRecovers, .progress, .singleActive, .queueLifecycle,
    ] as [Guarantee]
}

private func useChecker(_ value: inout NackChecker, events: Span<TimedEvent>) throws(CheckerFailure)
{
  _ = try NackChecker.check(some(History.self), criteria: some(Criteria.self)) as CheckerReport
  try value.observe(events)
}

private func useCheckerRequirements<Subject: Checker>(
  _ value: inout Subject, events: Span<TimedEvent>
) throws(CheckerFailure) {
  _ = Subject.name as String
  _ = Subject.guarantees as [Guarantee]
  _ = Subject(header: some(HistoryHeader.self), criteria: some(Criteria.self)) as Subject
  try value.observe(some(TimedEvent.self))
  try value.observe(events)
  _ = try value.conclude() as CheckerReport
}

private func useCheckerFailure() {
  _ = \.reason as WritableKeyPath<CheckerFailure, String>
  _ = CheckerFailure(some(String.self)) as CheckerFailure
}

private func useCriteria() {
  _ = \.minimumConfirmed as WritableKeyPath<Criteria, Int>
  _ = \.unavailabilityBound as WritableKeyPath<Criteria, Duration>
  _ = \.witnessLimit as WritableKeyPath<Criteria, Int>
  _ = \.requeuePolicy as WritableKeyPath<Criteria, RequeuePolicy?>
  _ = \.deliveryLimitedQueues as WritableKeyPath<Criteria, [QueueID]>
  _ =
    Criteria(
      minimumConfirmed: some(Int.self), unavailabilityBound: some(Duration.self),
      witnessLimit: some(Int.self), requeuePolicy: some(RequeuePolicy?.self)) as Criteria
  _ =
    Criteria(minimumConfirmed: some(Int.self), unavailabilityBound: some(Duration.self)) as Criteria
}

private func useCheckerReport() {
  _ = \.findings as WritableKeyPath<CheckerReport, [Finding]>
  _ = \.measures as WritableKeyPath<CheckerReport, [Measure]>
  _ = CheckerReport(findings: some([Finding].self), measures: some([Measure].self)) as CheckerReport
}

private func useFinding() {
  _ = \.guarantee as WritableKeyPath<Finding, Guarantee>
  _ = \.queue as WritableKeyPath<Finding, QueueID>
  _ = \.judgement as WritableKeyPath<Finding, Judgement>
  _ = \.violations as WritableKeyPath<Finding, Int>
  _ = \.witnesses as WritableKeyPath<Finding, [Witness]>
  _ = \.exercises as WritableKeyPath<Finding, [Exercise]>
  _ =
    Finding(
      guarantee: some(Guarantee.self), queue: some(QueueID.self), judgement: some(Judgement.self),
      violations: some(Int.self), witnesses: some([Witness].self), exercises: some([Exercise].self))
    as Finding
  _ =
    Finding(
      guarantee: some(Guarantee.self), queue: some(QueueID.self), judgement: some(Judgement.self))
    as Finding
}

private func useWitness(_ value: inout Witness, hasher: inout Hasher) {
  _ = \.message as WritableKeyPath<Witness, MessageID?>
  _ = \.operations as WritableKeyPath<Witness, [OperationID]>
  _ = \.from as WritableKeyPath<Witness, Instant>
  _ = \.to as WritableKeyPath<Witness, Instant>
  _ = \.statement as WritableKeyPath<Witness, WitnessText>
  _ = \.text as WritableKeyPath<Witness, String>
  _ =
    Witness(
      message: some(MessageID?.self), operations: some([OperationID].self),
      from: some(Instant.self), to: some(Instant.self), text: some(WitnessText.self)) as Witness
  _ =
    Witness(from: some(Instant.self), to: some(Instant.self), text: some(WitnessText.self))
    as Witness
  _ = (some(Witness.self) == some(Witness.self)) as Bool
  value.hash(into: &hasher)
}

private func useExercise() {
  _ = \.kind as WritableKeyPath<Exercise, ExerciseKind>
  _ = \.count as WritableKeyPath<Exercise, Int>
  _ = Exercise(some(ExerciseKind.self), some(Int.self)) as Exercise
  _ = \.description as KeyPath<Exercise, String>
}

private func useMeasure() {
  _ = \.key as WritableKeyPath<Measure, MeasureKey>
  _ = \.queue as WritableKeyPath<Measure, QueueID>
  _ = \.value as WritableKeyPath<Measure, MeasureValue>
  _ = Measure(some(MeasureKey.self), queue: some(QueueID.self), some(MeasureValue.self)) as Measure
  _ = Measure(some(MeasureName.self), queue: some(QueueID.self), some(MeasureValue.self)) as Measure
}

private func useMeasureValue(_ value: inout MeasureValue) {
  _ = MeasureValue.count(some(Int.self))
  _ = MeasureValue.duration(some(Duration.self))
  _ = MeasureValue.absent(some(String.self))
  _ = MeasureValue.unfinished
  switch value {
  case .count(let a): _ = a as Int
  case .duration(let a): _ = a as Duration
  case .absent(let a): _ = a as String
  case .uninterrupted: break
  default: break
  }
}

private func useMeasureKey(_ value: inout MeasureKey) {
  _ = MeasureKey(some(String.self)) as MeasureKey
  _ = \.ofWholeQueue as KeyPath<MeasureKey, MeasureKey>
  _ = \.description as KeyPath<MeasureKey, String>
  _ = MeasureKey.whole(some(MeasureName.self))
  _ = MeasureKey.node(some(MeasureName.self), some(NodeID.self))
  _ = MeasureKey.recovery(some(Restoration.self), some(FaultID.self), node: some(NodeID?.self))
  _ = MeasureKey.log(some(String.self))
  _ = MeasureKey.other(some(String.self))
  if case .other(let a) = value { _ = a as String }
  switch value {
  case .whole(let a): _ = a as MeasureName
  case .node(let a, let b): _ = (a, b) as (MeasureName, NodeID)
  case .recovery(let a, let b, let c): _ = (a, b, c) as (Restoration, FaultID, NodeID?)
  case .log(let a): _ = a as String
  default: break
  }
}
