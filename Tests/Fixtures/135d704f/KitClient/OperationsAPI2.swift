import StoatKit

// Generated from the symbol graph of Operations in release 135d704f. Do not edit.

private func useHarnessWatch() {
  _ = \.loopLag as WritableKeyPath<HarnessWatch, Duration?>
  _ = \.relayLag as WritableKeyPath<HarnessWatch, Duration?>
  _ = \.stolenPerMille as WritableKeyPath<HarnessWatch, UInt32?>
  _ = \.loadHundredths as WritableKeyPath<HarnessWatch, UInt32?>
  _ =
    HarnessWatch(
      loopLag: some(Duration?.self), relayLag: some(Duration?.self),
      stolenPerMille: some(UInt32?.self), loadHundredths: some(UInt32?.self)) as HarnessWatch
  _ = HarnessWatch() as HarnessWatch
  _ = \.description as KeyPath<HarnessWatch, String>
}

private func useLogRecord(_ value: inout LogRecord) {
  _ = \.description as KeyPath<LogRecord, String>
  _ = LogRecord.matched(some(LogLine.self))
  _ = LogRecord.read
  switch value {
  case .matched(let a): _ = a as LogLine
  default: break
  }
}

private func useLogLine() {
  _ = \.pattern as WritableKeyPath<LogLine, String>
  _ = \.line as WritableKeyPath<LogLine, String>
  _ = \.unixNanoseconds as WritableKeyPath<LogLine, Int64?>
  _ =
    LogLine(pattern: some(String.self), line: some(String.self), unixNanoseconds: some(Int64?.self))
    as LogLine
  _ = LogLine(pattern: some(String.self), line: some(String.self)) as LogLine
}

private func useHistoryHeader(_ value: inout HistoryHeader) {
  _ = value.instant(of: some(LogLine.self), readAt: some(Instant.self)) as Instant?
  _ = HistoryHeader.currentFormat as Int
  _ = \.format as WritableKeyPath<HistoryHeader, Int>
  _ = \.name as WritableKeyPath<HistoryHeader, String>
  _ = \.seed as WritableKeyPath<HistoryHeader, UInt64>
  _ = \.system as WritableKeyPath<HistoryHeader, String>
  _ = \.originUnixNanoseconds as WritableKeyPath<HistoryHeader, Int64>
  _ = \.nodes as WritableKeyPath<HistoryHeader, [NodeID]>
  _ = \.queues as WritableKeyPath<HistoryHeader, [QueueDescription]>
  _ = \.clients as WritableKeyPath<HistoryHeader, [ClientDescription]>
  _ =
    HistoryHeader(
      name: some(String.self), seed: some(UInt64.self), system: some(String.self),
      originUnixNanoseconds: some(Int64.self), nodes: some([NodeID].self),
      queues: some([QueueDescription].self), clients: some([ClientDescription].self),
      format: some(Int.self)) as HistoryHeader
  _ =
    HistoryHeader(
      name: some(String.self), seed: some(UInt64.self), system: some(String.self),
      originUnixNanoseconds: some(Int64.self), nodes: some([NodeID].self),
      queues: some([QueueDescription].self), clients: some([ClientDescription].self))
    as HistoryHeader
}

private func useNodeState(_ value: inout NodeState) {
  _ = \.hasProcess as WritableKeyPath<NodeState, Bool?>
  _ = \.isPortOpen as WritableKeyPath<NodeState, Bool?>
  _ = \.isServing as WritableKeyPath<NodeState, Bool?>
  _ = \.partitioned as WritableKeyPath<NodeState, [NodeID]?>
  _ = \.unseen as WritableKeyPath<NodeState, [NodeID]?>
  _ =
    NodeState(
      hasProcess: some(Bool?.self), isPortOpen: some(Bool?.self), isServing: some(Bool?.self),
      partitioned: some([NodeID]?.self), unseen: some([NodeID]?.self)) as NodeState
  _ = NodeState() as NodeState
  _ = value.serves(as: some(NodeID.self)) as Bool
  _ = \.isWell as KeyPath<NodeState, Bool>
  _ = \.description as KeyPath<NodeState, String>
}

private func usePassiveEvidence() {
  _ = \.looks as WritableKeyPath<PassiveEvidence, Int?>
  _ = \.counts as WritableKeyPath<PassiveEvidence, [PassiveCount]>
  _ = \.unasked as WritableKeyPath<PassiveEvidence, [NodeID]>
  _ = \.strangers as WritableKeyPath<PassiveEvidence, [NodeID]>
  _ = \.consumers as WritableKeyPath<PassiveEvidence, Int?>
  _ = \.held as WritableKeyPath<PassiveEvidence, Int?>
  _ = \.emptyGets as WritableKeyPath<PassiveEvidence, Int?>
  _ = \.isFlushed as WritableKeyPath<PassiveEvidence, Bool?>
  _ =
    PassiveEvidence(
      looks: some(Int?.self), counts: some([PassiveCount].self), unasked: some([NodeID].self),
      strangers: some([NodeID].self), consumers: some(Int?.self), held: some(Int?.self),
      emptyGets: some(Int?.self), isFlushed: some(Bool?.self)) as PassiveEvidence
  _ = PassiveEvidence(looks: some(Int?.self)) as PassiveEvidence
  _ = \.isEmpty as KeyPath<PassiveEvidence, Bool>
  _ = \.provesEmptiness as KeyPath<PassiveEvidence, Bool>
  _ = \.hasMessages as KeyPath<PassiveEvidence, Bool>
  _ = \.isOpen as KeyPath<PassiveEvidence, Bool>
  _ = \.description as KeyPath<PassiveEvidence, String>
}

private func usePassiveCount() {
  _ = \.seenBy as WritableKeyPath<PassiveCount, NodeID>
  _ = \.ready as WritableKeyPath<PassiveCount, Int>
  _ = \.consumers as WritableKeyPath<PassiveCount, Int>
  _ =
    PassiveCount(seenBy: some(NodeID.self), ready: some(Int.self), consumers: some(Int.self))
    as PassiveCount
}

private func useReplicaSight() {
  _ = \.node as WritableKeyPath<ReplicaSight, NodeID>
  _ = \.isOnline as WritableKeyPath<ReplicaSight, Bool>
  _ = \.isSynchronised as WritableKeyPath<ReplicaSight, Bool>
  _ =
    ReplicaSight(
      node: some(NodeID.self), isOnline: some(Bool.self), isSynchronised: some(Bool.self))
    as ReplicaSight
  _ = ReplicaSight(node: some(NodeID.self)) as ReplicaSight
  _ = \.description as KeyPath<ReplicaSight, String>
}

private func useQueueDescription() {
  _ = \.id as WritableKeyPath<QueueDescription, QueueID>
  _ = \.name as WritableKeyPath<QueueDescription, String>
  _ = \.kind as WritableKeyPath<QueueDescription, QueueKind>
  _ = \.deadLetters as WritableKeyPath<QueueDescription, QueueID?>
  _ = \.singleActiveConsumer as WritableKeyPath<QueueDescription, Bool>
  _ =
    QueueDescription(
      id: some(QueueID.self), name: some(String.self), kind: some(QueueKind.self),
      deadLetters: some(QueueID?.self)) as QueueDescription
  _ =
    QueueDescription(id: some(QueueID.self), name: some(String.self), kind: some(QueueKind.self))
    as QueueDescription
}

private func useClientDescription() {
  _ = \.id as WritableKeyPath<ClientDescription, ClientID>
  _ = \.role as WritableKeyPath<ClientDescription, ClientRole>
  _ = \.node as WritableKeyPath<ClientDescription, NodeID>
  _ = \.queue as WritableKeyPath<ClientDescription, QueueID>
  _ =
    ClientDescription(
      id: some(ClientID.self), role: some(ClientRole.self), node: some(NodeID.self),
      queue: some(QueueID.self)) as ClientDescription
}

private func useHistory() {
  _ = \.header as WritableKeyPath<History, HistoryHeader>
  _ = \.events as WritableKeyPath<History, [TimedEvent]>
  _ = History(header: some(HistoryHeader.self), events: some([TimedEvent].self)) as History
}

private func useDenseIdentifier() {
  _ = (some(TicketID.self) < some(TicketID.self)) as Bool
  _ = \.description as KeyPath<TicketID, String>
}

private func useDenseIdentifierRequirements<Subject: DenseIdentifier>(_: Subject.Type) {
  _ = \.rawValue as KeyPath<Subject, UInt32>
  _ = Subject(some(UInt32.self)) as Subject
}

private func useNodeID() {
  _ = \.rawValue as KeyPath<NodeID, UInt32>
  _ = NodeID(some(UInt32.self)) as NodeID
  _ = \.description as KeyPath<NodeID, String>
}

private func useQueueID() {
  _ = \.rawValue as KeyPath<QueueID, UInt32>
  _ = QueueID(some(UInt32.self)) as QueueID
}

private func useClientID() {
  _ = \.rawValue as KeyPath<ClientID, UInt32>
  _ = ClientID(some(UInt32.self)) as ClientID
}

private func useSessionID() {
  _ = \.rawValue as KeyPath<SessionID, UInt32>
  _ = SessionID(some(UInt32.self)) as SessionID
}

private func useOperationID() {
  _ = \.rawValue as KeyPath<OperationID, UInt32>
  _ = OperationID(some(UInt32.self)) as OperationID
}

private func useFaultID() {
  _ = \.rawValue as KeyPath<FaultID, UInt32>
  _ = FaultID(some(UInt32.self)) as FaultID
}

private func useMessageID() {
  _ = \.client as KeyPath<MessageID, ClientID>
  _ = \.sequence as KeyPath<MessageID, UInt32>
  _ = MessageID(client: some(ClientID.self), sequence: some(UInt32.self)) as MessageID
  _ = MessageID.foreign as MessageID
  _ = \.rawValue as KeyPath<MessageID, UInt64>
  _ = MessageID(rawValue: some(UInt64.self)) as MessageID
  _ = (some(MessageID.self) < some(MessageID.self)) as Bool
  _ = \.description as KeyPath<MessageID, String>
}

private func useOutcome(_ value: inout Outcome) {
  _ = \.isConfirmed as KeyPath<Outcome, Bool>
  _ = Outcome.ok(some(Answer.self))
  _ = Outcome.fail(some(Failure.self))
  _ = Outcome.info(some(Doubt.self))
  if case .info(let a) = value { _ = a as Doubt }
  switch value {
  case .ok(let a): _ = a as Answer
  case .fail(let a): _ = a as Failure
  default: break
  }
}

private func useAnswer(_ value: inout Answer) {
  _ = Answer.message(some(Receipt.self))
  _ = Answer.accepted
  switch value {
  case .message(let a): _ = a as Receipt
  case .confirmed, .empty: break
  default: break
  }
}

private func useDoubt(_ value: inout Doubt) {
  _ = Doubt.channelClosed(code: some(UInt16.self))
  _ = Doubt.runEnded
  switch value {
  case .channelClosed(let a): _ = a as UInt16
  case .timeout, .connectionLost, .nacked: break
  default: break
  }
}

private func useReceipt() {
  _ = \.session as WritableKeyPath<Receipt, SessionID>
  _ = \.tag as WritableKeyPath<Receipt, UInt64>
  _ = \.message as WritableKeyPath<Receipt, MessageID>
  _ = \.redelivered as WritableKeyPath<Receipt, Bool>
  _ = \.defects as WritableKeyPath<Receipt, MessageDefects>
  _ =
    Receipt(
      session: some(SessionID.self), tag: some(UInt64.self), message: some(MessageID.self),
      redelivered: some(Bool.self), defects: some(MessageDefects.self)) as Receipt
  _ =
    Receipt(
      session: some(SessionID.self), tag: some(UInt64.self), message: some(MessageID.self),
      redelivered: some(Bool.self)) as Receipt
}

private func useMessageDefects() {
  _ = \.rawValue as WritableKeyPath<MessageDefects, UInt8>
  _ = MessageDefects(rawValue: some(UInt8.self)) as MessageDefects
  _ = MessageDefects.length as MessageDefects
  _ = MessageDefects.content as MessageDefects
  _ = MessageDefects.properties as MessageDefects
  _ = MessageDefects.named as [(name: String, defect: MessageDefects)]
  _ = \.names as KeyPath<MessageDefects, [String]>
}

private func useFaultEvent() {
  _ = \.fault as WritableKeyPath<FaultEvent, FaultID>
  _ = \.name as WritableKeyPath<FaultEvent, String>
  _ = \.stage as WritableKeyPath<FaultEvent, FaultStage>
  _ = \.nodes as WritableKeyPath<FaultEvent, [NodeID]>
  _ = \.detail as WritableKeyPath<FaultEvent, String>
  _ = \.evidence as WritableKeyPath<FaultEvent, FaultEvidence?>
  _ =
    FaultEvent(
      fault: some(FaultID.self), name: some(String.self), stage: some(FaultStage.self),
      nodes: some([NodeID].self), detail: some(String.self), evidence: some(FaultEvidence?.self))
    as FaultEvent
  _ =
    FaultEvent(
      fault: some(FaultID.self), name: some(String.self), stage: some(FaultStage.self),
      nodes: some([NodeID].self), detail: some(String.self)) as FaultEvent
}

private func useBrokerEvent() {
  _ = \.kind as WritableKeyPath<BrokerEvent, BrokerEventKind>
  _ = \.node as WritableKeyPath<BrokerEvent, NodeID?>
  _ = \.queue as WritableKeyPath<BrokerEvent, QueueID?>
  _ = \.detail as WritableKeyPath<BrokerEvent, String>
  _ = \.evidence as WritableKeyPath<BrokerEvent, BrokerEvidence?>
  _ =
    BrokerEvent(
      kind: some(BrokerEventKind.self), node: some(NodeID?.self), queue: some(QueueID?.self),
      detail: some(String.self)) as BrokerEvent
  _ = BrokerEvent(kind: some(BrokerEventKind.self)) as BrokerEvent
  _ =
    BrokerEvent(
      kind: some(BrokerEventKind.self), node: some(NodeID?.self), queue: some(QueueID?.self),
      detail: some(String.self), evidence: some(BrokerEvidence?.self)) as BrokerEvent
  _ =
    BrokerEvent(
      kind: some(BrokerEventKind.self), detail: some(String.self),
      evidence: some(BrokerEvidence?.self)) as BrokerEvent
  _ =
    BrokerEvent(
      kind: some(BrokerEventKind.self), node: some(NodeID?.self), queue: some(QueueID?.self),
      evidence: some(BrokerEvidence.self)) as BrokerEvent
  _ =
    BrokerEvent(kind: some(BrokerEventKind.self), evidence: some(BrokerEvidence.self))
    as BrokerEvent
  _ = \.emptiness as KeyPath<BrokerEvent, EmptinessEvidence?>
  _ = \.passive as KeyPath<BrokerEvent, PassiveEvidence?>
  _ = \.isLeftOpen as KeyPath<BrokerEvent, Bool?>
  _ = \.log as KeyPath<BrokerEvent, LogRecord?>
}

private func useSessionLoss() {
  _ = \.words as WritableKeyPath<SessionLoss, String>
  _ = \.breach as WritableKeyPath<SessionLoss, ProtocolBreach?>
  _ = SessionLoss(some(String.self), breach: some(ProtocolBreach?.self)) as SessionLoss
  _ = SessionLoss(some(String.self)) as SessionLoss
  _ = SessionLoss(stringLiteral: some(String.self)) as SessionLoss
}
