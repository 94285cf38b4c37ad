import StoatKit

// Generated from the symbol graphs of release 8cb222e7. Do not edit.
// No switch has a default, so a new case in a public enum breaks the build.

private func cover(_ value: Action) {
  switch value {
  case .publish, .get, .consume, .take, .drain, .cancel: break
  }
}

private func cover(_ value: Answer) {
  switch value {
  case .confirmed, .message, .empty, .accepted: break
  }
}

private func cover(_ value: AnswerMix.Choice) {
  switch value {
  case .settle, .drop: break
  }
}

private func cover(_ value: BrokerEventKind) {
  switch value {
  case .leader, .drained, .undrained, .nodeUp, .nodeDown, .bootRetried, .healed, .partitioned,
    .unsynchronised, .synchronised, .logged, .nodeState, .emptied, .replicas, .electionStarted,
    .electionWon, .snapshotTaken, .snapshotInstalled, .booting, .queueOperation:
    break
  }
}

private func cover(_ value: BrokerEvidence) {
  switch value {
  case .leaders, .lacking, .replicas, .emptiness, .passive, .log, .node, .churn: break
  }
}

private func cover(_ value: ChurnOperation.Function) {
  switch value {
  case .declare, .declareTransient, .publish, .delete, .probe, .get: break
  }
}

private func cover(_ value: ChurnOperation.Stage) {
  switch value {
  case .invoke, .ok, .fail, .info, .returned, .empty: break
  }
}

private func cover(_ value: ClientBehaviour) {
  switch value {
  case .publish, .consume: break
  }
}

private func cover(_ value: ClientRole) {
  switch value {
  case .publisher, .consumer: break
  }
}

private func cover(_ value: Consumption.Supply) {
  switch value {
  case .push, .get: break
  }
}

private func cover(_ value: DiskOperation) {
  switch value {
  case .read, .write, .sync: break
  }
}

private func cover(_ value: Doubt) {
  switch value {
  case .timeout, .connectionLost, .channelClosed, .nacked, .runEnded: break
  }
}

private func cover(_ value: Event) {
  switch value {
  case .invoked, .written, .completed, .delivered, .settled, .answered, .returned, .sessionOpened,
    .sessionLost, .fault, .broker, .watched, .phase:
    break
  }
}

private func cover(_ value: ExerciseKind) {
  switch value {
  case .confirmedMessages, .deliveries, .repeats, .deliveriesGivenBack, .holdsThatCouldOverlap,
    .settledAcks, .orderedPairs, .deadLetters, .proofsOfEmptiness, .drainAttempts,
    .answeredDequeues, .emptyAnswers, .answeredPublishes, .returnedMessages, .offeredPublishes,
    .offeredMilliseconds, .fullConsumers, .readLogs, .countedReplicas, .effects, .settledEffects,
    .readyMessages, .returnsJudged, .placedDeliveries, .promotions, .auditedQueues:
    break
  }
}

private func cover(_ value: Failure) {
  switch value {
  case .notWritten, .returned: break
  }
}

private func cover(_ value: Fault) {
  switch value {
  case .partition, .cutClients, .slowLinks, .heal, .resetClients, .kill, .killHost, .stop, .start,
    .restart, .upgrade, .pause, .resume, .setMirroring, .synchronise, .transferLeader, .powerLoss,
    .slowDisk, .diskFull, .diskError, .memoryAlarm, .diskAlarm, .wipe, .addMember, .removeMember,
    .replaceNode, .drain, .revive, .enableFeatureFlags, .killForever, .resetLinks, .cutLink:
    break
  }
}

private func cover(_ value: FaultFigure.Name) {
  switch value {
  case .ways, .stalled, .stalledBefore, .connections, .heldBytes, .passedBytes, .shaped,
    .shapedBefore, .delayedPieces, .leastDelay, .stalls, .highestRate, .resetConnections, .portOpen,
    .silent, .suspended, .suspendedBefore, .policies, .changedPolicies, .lacking, .lackingBefore,
    .leader, .leaderBefore, .silentWays, .unstalledWays, .greatestDelay, .waitedPieces, .vanished,
    .queues, .changedQueues, .before, .after, .expected, .affected:
    break
  }
}

private func cover(_ value: FaultKind) {
  switch value {
  case .isolate, .bridge, .ring, .oneWay, .oneWayStream, .cutClients, .slowLinks, .heal,
    .resetClients, .kill, .killHost, .stop, .start, .restart, .upgrade, .pause, .resume,
    .setMirroring, .synchronise, .transferLeader, .powerLoss, .slowDisk, .diskFull, .diskError,
    .memoryAlarm, .diskAlarm, .wipe, .addMember, .removeMember, .replaceNode, .drain, .revive,
    .enableFeatureFlags, .killForever, .resetLinks, .cutLink:
    break
  }
}

private func cover(_ value: FaultStage) {
  switch value {
  case .began, .proved, .unproved, .failed, .skipped, .superseded: break
  }
}

private func cover(_ value: FaultTarget) {
  switch value {
  case .node, .leader, .mirror, .oldestMirror, .random, .minority, .half, .all, .sameAs, .trigger,
    .list:
    break
  }
}

private func cover(_ value: Judgement) {
  switch value {
  case .held, .violated, .unknown, .notExercised: break
  }
}

private func cover(_ value: LogRecord) {
  switch value {
  case .read, .matched: break
  }
}

private func cover(_ value: MeasureKey) {
  switch value {
  case .whole, .node, .recovery, .log, .other: break
  }
}

private func cover(_ value: MeasureName) {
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
    .mostWaiting, .longestUnavailability, .longestWithoutKept:
    break
  }
}

private func cover(_ value: MeasureValue) {
  switch value {
  case .count, .duration, .uninterrupted, .unfinished, .absent: break
  }
}

private func cover(_ value: Milestone) {
  switch value {
  case .electionStarted, .electionWon, .snapshotTaken, .snapshotInstalled, .boot: break
  }
}

private func cover(_ value: Occasion) {
  switch value {
  case .leaderChange, .unsynchronised, .unconfirmed, .proved, .milestone: break
  }
}

private func cover(_ value: Outcome) {
  switch value {
  case .ok, .fail, .info: break
  }
}

private func cover(_ value: PartitionHandling) {
  switch value {
  case .ignore, .pauseMinority, .autoheal, .pauseIfAllDown: break
  }
}

private func cover(_ value: Partition) {
  switch value {
  case .isolate, .bridge, .ring, .oneWay: break
  }
}

private func cover(_ value: Phase) {
  switch value {
  case .setup, .load, .recovery, .drain, .done: break
  }
}

private func cover(_ value: Promotion) {
  switch value {
  case .always, .whenSynced: break
  }
}

private func cover(_ value: ProtocolBreach) {
  switch value {
  case .frame, .fields, .content, .method, .channel, .consumer: break
  }
}

private func cover(_ value: QueueKind) {
  switch value {
  case .plain, .mirrored, .quorum: break
  }
}

private func cover(_ value: Request) {
  switch value {
  case .publish, .get: break
  }
}

private func cover(_ value: RequeuePolicy) {
  switch value {
  case .original, .front, .back: break
  }
}

private func cover(_ value: Restoration) {
  switch value {
  case .heal, .start, .resume: break
  }
}

private func cover(_ value: SettlementKind) {
  switch value {
  case .ack, .requeue, .discard, .reject: break
  }
}

private func cover(_ value: Step) {
  switch value {
  case .invoke, .wait, .exhausted: break
  }
}

private func cover(_ value: SyncMode) {
  switch value {
  case .manual, .automatic: break
  }
}

private func cover(_ value: Trigger) {
  switch value {
  case .at, .on: break
  }
}

private func cover(_ value: TriggerStart) {
  switch value {
  case .time, .step: break
  }
}

private func cover(_ value: UnsyncedData) {
  switch value {
  case .drop, .tear: break
  }
}

private func cover(_ value: Verdict) {
  switch value {
  case .valid, .unknown, .invalid: break
  }
}

private func cover(_ value: WitnessText.Part) {
  switch value {
  case .words, .message, .operation, .publisher, .session, .tag: break
  }
}
