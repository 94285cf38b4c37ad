import StoatKit

// Generated from the symbol graph of Operations in release 135d704f. Do not edit.

private func useTypes() {
  let _: [any (CaseIterable & Comparable & Hashable & RawRepresentable & Sendable).Type] = [
    Phase.self
  ]
  let _: [any (CaseIterable & Hashable & RawRepresentable & Sendable).Type] = [
    BrokerEventKind.self, ChurnOperation.Function.self, ChurnOperation.Stage.self, ClientRole.self,
    Failure.self, FaultFigure.Name.self, FaultStage.self, ProtocolBreach.self, QueueKind.self,
    SettlementKind.self,
  ]
  let _: [any (Comparable & CustomStringConvertible & DenseIdentifier & Hashable & Sendable).Type] =
    [ClientID.self, FaultID.self, NodeID.self, OperationID.self, QueueID.self, SessionID.self]
  let _: [any (Comparable & CustomStringConvertible & Hashable & Sendable).Type] = [MessageID.self]
  let _: [any (CustomStringConvertible & Hashable & Sendable).Type] = [
    BrokerEvidence.self, ChurnOperation.self, EmptinessEvidence.self, HarnessWatch.self,
    LogRecord.self, NodeState.self, PassiveEvidence.self, ReplicaSight.self,
  ]
  let _: [any (ExpressibleByStringLiteral & Hashable & Sendable).Type] = [SessionLoss.self]
  let _: [any (Hashable & OptionSet & Sendable).Type] = [MessageDefects.self]
  let _: [any (Hashable & Sendable).Type] = [
    Action.self, Answer.self, BrokerEvent.self, ClientDescription.self, ConfirmAnswer.self,
    Delivery.self, Doubt.self, Event.self, FaultEvent.self, FaultEvidence.self, FaultFigure.self,
    History.self, HistoryHeader.self, IncarnationChange.self, Invocation.self, LogLine.self,
    Outcome.self, PassiveCount.self, QueueCount.self, QueueDescription.self, Receipt.self,
    ReplicaCount.self, SessionOpening.self, Settlement.self, TimedEvent.self, Written.self,
  ]
}

private func useBrokerEventKind(_ value: inout BrokerEventKind) {
  _ = BrokerEventKind(rawValue: some(UInt8.self)) as BrokerEventKind?
  _ = BrokerEventKind.queueOperation
  switch value {
  case .leader, .drained, .undrained, .nodeUp, .nodeDown, .bootRetried, .healed, .partitioned,
    .unsynchronised, .synchronised, .logged, .nodeState, .emptied, .replicas, .electionStarted,
    .electionWon, .snapshotTaken, .snapshotInstalled, .booting:
    break
  default: break
  }
}

private func useChurnOperationFunction(_ value: inout ChurnOperation.Function) {
  _ = ChurnOperation.Function(rawValue: some(UInt8.self)) as ChurnOperation.Function?
  _ = ChurnOperation.Function.get
  switch value {
  case .declare, .declareTransient, .publish, .delete, .probe: break
  default: break
  }
}

private func useChurnOperationStage(_ value: inout ChurnOperation.Stage) {
  _ = ChurnOperation.Stage(rawValue: some(UInt8.self)) as ChurnOperation.Stage?
  _ = ChurnOperation.Stage.empty
  switch value {
  case .invoke, .ok, .fail, .info, .returned: break
  default: break
  }
}

private func useClientRole(_ value: inout ClientRole) {
  _ = ClientRole(rawValue: some(String.self)) as ClientRole?
  _ = ClientRole.consumer
  switch value {
  case .publisher: break
  default: break
  }
}

private func useFailure(_ value: inout Failure) {
  _ = Failure(rawValue: some(UInt8.self)) as Failure?
  _ = Failure.returned
  switch value {
  case .notWritten: break
  default: break
  }
}

private func useFaultFigureName(_ value: inout FaultFigure.Name) {
  _ = FaultFigure.Name(rawValue: some(UInt8.self)) as FaultFigure.Name?
  _ = FaultFigure.Name.affected
  switch value {
  case .ways, .stalled, .stalledBefore, .connections, .heldBytes, .passedBytes, .shaped,
    .shapedBefore, .delayedPieces, .leastDelay, .stalls, .highestRate, .resetConnections, .portOpen,
    .silent, .suspended, .suspendedBefore, .policies, .changedPolicies, .lacking, .lackingBefore,
    .leader, .leaderBefore, .silentWays, .unstalledWays, .greatestDelay, .waitedPieces, .vanished,
    .queues, .changedQueues, .before, .after, .expected:
    break
  default: break
  }
}

private func useFaultStage(_ value: inout FaultStage) {
  _ = FaultStage(rawValue: some(UInt8.self)) as FaultStage?
  _ = FaultStage.superseded
  switch value {
  case .began, .proved, .unproved, .failed, .skipped: break
  default: break
  }
}

private func usePhase(_ value: inout Phase) {
  _ = Phase(rawValue: some(UInt8.self)) as Phase?
  _ = (some(Phase.self) < some(Phase.self)) as Bool
  _ = Phase.done
  switch value {
  case .setup, .load, .recovery, .drain: break
  default: break
  }
}

private func useProtocolBreach(_ value: inout ProtocolBreach) {
  _ = ProtocolBreach(rawValue: some(UInt8.self)) as ProtocolBreach?
  _ = ProtocolBreach.consumer
  switch value {
  case .frame, .fields, .content, .method, .channel: break
  default: break
  }
}

private func useQueueKind(_ value: inout QueueKind) {
  _ = QueueKind(rawValue: some(String.self)) as QueueKind?
  _ = QueueKind.quorum
  switch value {
  case .plain, .mirrored: break
  default: break
  }
}

private func useSettlementKind(_ value: inout SettlementKind) {
  _ = SettlementKind(rawValue: some(UInt8.self)) as SettlementKind?
  _ = \.isFinal as KeyPath<SettlementKind, Bool>
  _ = SettlementKind.reject
  switch value {
  case .ack, .requeue, .discard: break
  default: break
  }
}

private func useTimedEvent() {
  _ = \.at as WritableKeyPath<TimedEvent, Instant>
  _ = \.event as WritableKeyPath<TimedEvent, Event>
  _ = TimedEvent(at: some(Instant.self), some(Event.self)) as TimedEvent
}

private func useEvent(_ value: inout Event) {
  _ = Event.invoked(some(Invocation.self))
  _ = Event.written(some(Written.self))
  _ = Event.completed(some(OperationID.self), some(Outcome.self))
  _ = Event.delivered(some(Delivery.self))
  _ = Event.settled(some(Settlement.self))
  _ = Event.answered(some(ConfirmAnswer.self))
  _ = Event.returned(some(SessionID.self), some(MessageID.self))
  _ = Event.sessionOpened(some(SessionOpening.self))
  _ = Event.sessionLost(some(SessionID.self), reason: some(SessionLoss.self))
  _ = Event.fault(some(FaultEvent.self))
  _ = Event.broker(some(BrokerEvent.self))
  _ = Event.watched(some(HarnessWatch.self))
  _ = Event.phase(some(Phase.self))
  if case .phase(let a) = value { _ = a as Phase }
  switch value {
  case .invoked(let a): _ = a as Invocation
  case .written(let a): _ = a as Written
  case .completed(let a, let b): _ = (a, b) as (OperationID, Outcome)
  case .delivered(let a): _ = a as Delivery
  case .settled(let a): _ = a as Settlement
  case .answered(let a): _ = a as ConfirmAnswer
  case .returned(let a, let b): _ = (a, b) as (SessionID, MessageID)
  case .sessionOpened(let a): _ = a as SessionOpening
  case .sessionLost(let a, let b): _ = (a, b) as (SessionID, SessionLoss)
  case .fault(let a): _ = a as FaultEvent
  case .broker(let a): _ = a as BrokerEvent
  case .watched(let a): _ = a as HarnessWatch
  default: break
  }
}

private func useInvocation() {
  _ = \.operation as WritableKeyPath<Invocation, OperationID>
  _ = \.client as WritableKeyPath<Invocation, ClientID>
  _ = \.queue as WritableKeyPath<Invocation, QueueID>
  _ = \.action as WritableKeyPath<Invocation, Action>
  _ = \.late as WritableKeyPath<Invocation, Duration>
  _ =
    Invocation(
      operation: some(OperationID.self), client: some(ClientID.self), queue: some(QueueID.self),
      action: some(Action.self), late: some(Duration.self)) as Invocation
  _ =
    Invocation(
      operation: some(OperationID.self), client: some(ClientID.self), queue: some(QueueID.self),
      action: some(Action.self)) as Invocation
}

private func useAction(_ value: inout Action) {
  _ = Action.publish(some(MessageID.self))
  _ = Action.consume(prefetch: some(UInt16.self))
  _ = Action.cancel
  switch value {
  case .publish(let a): _ = a as MessageID
  case .consume(let a): _ = a as UInt16
  case .get, .take, .drain: break
  default: break
  }
}

private func useWritten() {
  _ = \.operation as WritableKeyPath<Written, OperationID>
  _ = \.session as WritableKeyPath<Written, SessionID>
  _ = \.sequence as WritableKeyPath<Written, UInt64>
  _ =
    Written(
      operation: some(OperationID.self), session: some(SessionID.self), sequence: some(UInt64.self))
    as Written
}

private func useDelivery() {
  _ = \.queue as WritableKeyPath<Delivery, QueueID>
  _ = \.receipt as WritableKeyPath<Delivery, Receipt>
  _ = Delivery(queue: some(QueueID.self), receipt: some(Receipt.self)) as Delivery
}

private func useSettlement() {
  _ = \.session as WritableKeyPath<Settlement, SessionID>
  _ = \.tag as WritableKeyPath<Settlement, UInt64>
  _ = \.multiple as WritableKeyPath<Settlement, Bool>
  _ = \.kind as WritableKeyPath<Settlement, SettlementKind>
  _ =
    Settlement(
      session: some(SessionID.self), tag: some(UInt64.self), multiple: some(Bool.self),
      kind: some(SettlementKind.self)) as Settlement
}

private func useConfirmAnswer() {
  _ = \.session as WritableKeyPath<ConfirmAnswer, SessionID>
  _ = \.sequence as WritableKeyPath<ConfirmAnswer, UInt64>
  _ = \.multiple as WritableKeyPath<ConfirmAnswer, Bool>
  _ = \.positive as WritableKeyPath<ConfirmAnswer, Bool>
  _ =
    ConfirmAnswer(
      session: some(SessionID.self), sequence: some(UInt64.self), multiple: some(Bool.self),
      positive: some(Bool.self)) as ConfirmAnswer
}

private func useSessionOpening() {
  _ = \.session as WritableKeyPath<SessionOpening, SessionID>
  _ = \.client as WritableKeyPath<SessionOpening, ClientID>
  _ = \.node as WritableKeyPath<SessionOpening, NodeID>
  _ =
    SessionOpening(
      session: some(SessionID.self), client: some(ClientID.self), node: some(NodeID.self))
    as SessionOpening
}

private func useBrokerEvidence(_ value: inout BrokerEvidence) {
  _ = value.belongs(to: some(BrokerEventKind.self)) as Bool
  _ = \.description as KeyPath<BrokerEvidence, String>
  _ = BrokerEvidence.leaders(some([NodeID].self))
  _ = BrokerEvidence.lacking(some([NodeID].self))
  _ = BrokerEvidence.replicas(some([ReplicaSight].self))
  _ = BrokerEvidence.emptiness(some(EmptinessEvidence.self))
  _ = BrokerEvidence.passive(some(PassiveEvidence.self))
  _ = BrokerEvidence.log(some(LogRecord.self))
  _ = BrokerEvidence.node(some(NodeState.self))
  _ = BrokerEvidence.churn(some(ChurnOperation.self))
  if case .churn(let a) = value { _ = a as ChurnOperation }
  switch value {
  case .leaders(let a): _ = a as [NodeID]
  case .lacking(let a): _ = a as [NodeID]
  case .replicas(let a): _ = a as [ReplicaSight]
  case .emptiness(let a): _ = a as EmptinessEvidence
  case .passive(let a): _ = a as PassiveEvidence
  case .log(let a): _ = a as LogRecord
  case .node(let a): _ = a as NodeState
  default: break
  }
}

private func useChurnOperation() {
  _ = \.number as WritableKeyPath<ChurnOperation, Int>
  _ = \.function as WritableKeyPath<ChurnOperation, ChurnOperation.Function>
  _ = \.stage as WritableKeyPath<ChurnOperation, ChurnOperation.Stage>
  _ = \.message as WritableKeyPath<ChurnOperation, Int?>
  _ =
    ChurnOperation(
      number: some(Int.self), function: some(ChurnOperation.Function.self),
      stage: some(ChurnOperation.Stage.self), message: some(Int?.self)) as ChurnOperation
  _ =
    ChurnOperation(
      number: some(Int.self), function: some(ChurnOperation.Function.self),
      stage: some(ChurnOperation.Stage.self)) as ChurnOperation
  _ = \.description as KeyPath<ChurnOperation, String>
}

private func useEmptinessEvidence() {
  _ = \.complaints as KeyPath<EmptinessEvidence, [String]>
  _ = \.description as KeyPath<EmptinessEvidence, String>
  _ = \.looks as WritableKeyPath<EmptinessEvidence, Int?>
  _ = \.isOpen as WritableKeyPath<EmptinessEvidence, Bool>
  _ = \.isWell as WritableKeyPath<EmptinessEvidence, Bool?>
  _ = \.unasked as WritableKeyPath<EmptinessEvidence, [NodeID]>
  _ = \.strangers as WritableKeyPath<EmptinessEvidence, [NodeID]>
  _ = \.queues as WritableKeyPath<EmptinessEvidence, [QueueCount]>
  _ = \.replicas as WritableKeyPath<EmptinessEvidence, [ReplicaCount]>
  _ =
    EmptinessEvidence(
      looks: some(Int?.self), isOpen: some(Bool.self), isWell: some(Bool?.self),
      unasked: some([NodeID].self), strangers: some([NodeID].self), queues: some([QueueCount].self),
      replicas: some([ReplicaCount].self)) as EmptinessEvidence
  _ =
    EmptinessEvidence(looks: some(Int?.self), isOpen: some(Bool.self), isWell: some(Bool?.self))
    as EmptinessEvidence
  _ = \.isWhole as KeyPath<EmptinessEvidence, Bool>
  _ = \.lacksCounts as KeyPath<EmptinessEvidence, Bool>
  _ = \.hasMessages as KeyPath<EmptinessEvidence, Bool>
}

private func useQueueCount() {
  _ = \.seenBy as WritableKeyPath<QueueCount, NodeID>
  _ = \.ready as WritableKeyPath<QueueCount, Int?>
  _ = \.unacknowledged as WritableKeyPath<QueueCount, Int?>
  _ =
    QueueCount(seenBy: some(NodeID.self), ready: some(Int?.self), unacknowledged: some(Int?.self))
    as QueueCount
}

private func useReplicaCount() {
  _ = \.seenBy as WritableKeyPath<ReplicaCount, NodeID>
  _ = \.replica as WritableKeyPath<ReplicaCount, NodeID>
  _ = \.depth as WritableKeyPath<ReplicaCount, Int?>
  _ = \.isOnline as WritableKeyPath<ReplicaCount, Bool>
  _ =
    ReplicaCount(
      seenBy: some(NodeID.self), replica: some(NodeID.self), depth: some(Int?.self),
      isOnline: some(Bool.self)) as ReplicaCount
  _ =
    ReplicaCount(seenBy: some(NodeID.self), replica: some(NodeID.self), depth: some(Int?.self))
    as ReplicaCount
}

private func useFaultEvidence(_ value: inout FaultEvidence) {
  _ = \.figures as WritableKeyPath<FaultEvidence, [FaultFigure]>
  _ = \.incarnations as WritableKeyPath<FaultEvidence, [IncarnationChange]>
  _ =
    FaultEvidence(figures: some([FaultFigure].self), incarnations: some([IncarnationChange].self))
    as FaultEvidence
  _ = FaultEvidence() as FaultEvidence
  _ = value.figure(some(FaultFigure.Name.self), of: some(NodeID?.self)) as Int64?
  _ = value.figure(some(FaultFigure.Name.self)) as Int64?
}

private func useFaultFigure() {
  _ = \.name as WritableKeyPath<FaultFigure, FaultFigure.Name>
  _ = \.node as WritableKeyPath<FaultFigure, NodeID?>
  _ = \.value as WritableKeyPath<FaultFigure, Int64>
  _ =
    FaultFigure(some(FaultFigure.Name.self), some(Int64.self), of: some(NodeID?.self))
    as FaultFigure
  _ = FaultFigure(some(FaultFigure.Name.self), some(Int64.self)) as FaultFigure
}

private func useIncarnationChange() {
  _ = \.node as WritableKeyPath<IncarnationChange, NodeID>
  _ = \.before as WritableKeyPath<IncarnationChange, String?>
  _ = \.after as WritableKeyPath<IncarnationChange, String?>
  _ =
    IncarnationChange(
      node: some(NodeID.self), before: some(String?.self), after: some(String?.self))
    as IncarnationChange
}
