package import Checkers
package import Environment
package import Harness
package import Operations

/// When what happened in a run: phases, faults and broker events, collected from its history.
///
/// Feed it every event of the history; it keeps the few that people are shown.
package struct RunTimeline: Hashable, Sendable {
  /// The most broker events that are kept; the rest is only counted.
  package static let brokerEventLimit = 200

  /// The phases in order.
  package var phases: [PhaseRecord] = []
  /// Every change of a fault, in order.
  package var faults: [FaultRecord] = []
  /// The first broker events, in order.
  package var brokerEvents: [BrokerRecord] = []
  /// How many broker events were left out.
  package var omittedBrokerEvents = 0
  /// The sessions that the broker closed with an error, by reply code.
  package var brokerCloses: [BrokerClose] = []
  /// By how much the harness, or one of its relays, was late at worst; nil if that is not known.
  package var worstLag: Duration?
  /// What the faults and failures did; nil before rules 4.
  package var effects: FaultEffects?
  /// The documented causes of loss in mirrored queues; nil without such queues, and before rules 5.
  package var mirrorFailures: [MirrorFailure]?
  /// The replication rules that the plan aims at, and the others that the run reached.
  package var exercises: [RuleExercise] = []
  /// results.json stores them as a warning.
  package var hostOutages: [HostOutage] = []

  /// A timeline of nothing.
  package init() {}

  /// Takes the next event of a history. `keepsLogLines` exempts log lines, which come last, from
  /// `brokerEventLimit`.
  package mutating func observe(_ event: TimedEvent, keepsLogLines: Bool = false) {
    switch event.event {
    case .phase(let phase): enter(phase, at: event.at)
    case .fault(let fault): faults.append(FaultRecord(at: event.at, fault))
    case .broker(let broker) where broker.kind == .queueOperation: break
    // Whoever wants to know more of nodes than that they come and go reads the history; that a log
    // was read says nothing about it.
    case .broker(let broker) where broker.kind != .nodeState && broker.log != .read:
      let isExempt = keepsLogLines && broker.kind == .logged || SimulatorViolation(broker) != nil
      if brokerEvents.count < Self.brokerEventLimit || isExempt {
        brokerEvents.append(BrokerRecord(at: event.at, broker))
      } else {
        omittedBrokerEvents += 1
      }
    case .sessionLost(_, let reason):
      guard let close = BrokerClose(reason), !isComplete else { break }
      if let index = brokerCloses.firstIndex(where: { $0.code == close.code }) {
        brokerCloses[index].count += 1
      } else {
        brokerCloses.append(close)
      }
    case .watched(let watch):
      if !watch.hostOutages.isEmpty { hostOutages = watch.hostOutages }
      worstLag = [worstLag, watch.loopLag, watch.relayLag].compactMap(\.self).max()
    default: break
    }
  }

  /// Takes the next events in their order.
  package mutating func observe(_ events: Span<TimedEvent>, keepsLogLines: Bool = false) {
    for place in events.indices {
      switch events[place].event {
      case .phase, .fault, .broker, .watched, .sessionLost:
        observe(events[place], keepsLogLines: keepsLogLines)
      default: break
      }
    }
  }

  /// Puts the lines of logs to where the nodes wrote them, in the order of time: they were read at
  /// the end of the run.
  package mutating func dateLogLines(by header: HistoryHeader) {
    for place in brokerEvents.indices {
      guard case .matched(let line) = brokerEvents[place].event.log,
        let written = header.instant(of: line, readAt: brokerEvents[place].at)
      else { continue }
      brokerEvents[place].at = written
    }
    brokerEvents = brokerEvents.enumerated()
      .sorted { ($0.element.at, $0.offset) < ($1.element.at, $1.offset) }.map(\.element)
  }

  private mutating func enter(_ phase: Phase, at instant: Instant) {
    if !phases.isEmpty, phases[phases.count - 1].to == nil {
      phases[phases.count - 1].to = instant
    }
    phases.append(PhaseRecord(phase, from: instant, to: phase == .done ? instant : nil))
  }

  /// The beginning of the load phase, from which the times in reports count; the run's origin if
  /// there was none.
  package var loadBegan: Instant {
    phases.first { $0.phase == .load }?.from ?? .zero
  }

  /// Whether brokers failed, disagreed or changed the leader of a queue, whoever made them.
  package var hasOwnTrouble: Bool {
    var leaders: [QueueID: NodeID] = [:]
    return brokerEvents.contains { record in
      switch record.event.kind {
      case .nodeDown, .partitioned, .bootRetried: return true
      case .leader:
        guard let queue = record.event.queue, let node = record.event.node else { return false }
        return leaders.updateValue(node, forKey: queue).map { $0 != node } ?? false
      default: return false
      }
    }
  }

  /// Whether the run reached its end.
  package var isComplete: Bool { phases.contains { $0.phase == .done } }
}

/// A phase and its time.
package struct PhaseRecord: Hashable, Sendable {
  /// The phase.
  package var phase: Phase
  /// When it began.
  package var from: Instant
  /// When it ended; nil if the run stopped in it.
  package var to: Instant?

  /// A phase's record.
  package init(_ phase: Phase, from: Instant, to: Instant?) {
    self.phase = phase
    self.from = from
    self.to = to
  }
}

/// A change of a fault and its time.
package struct FaultRecord: Hashable, Sendable {
  /// When it was seen.
  package var at: Instant
  /// What happened.
  package var event: FaultEvent

  /// A fault's record.
  package init(at: Instant, _ event: FaultEvent) {
    self.at = at
    self.event = event
  }
}

/// A broker event and its time.
package struct BrokerRecord: Hashable, Sendable {
  /// When it was learnt; of a line of a log, when it was written, if that is known.
  package var at: Instant
  /// What was learnt.
  package var event: BrokerEvent { didSet { crash = BrokerCrash(event) } }
  /// Nil unless it is a crash in a log. Parsing one is slow, so it is stored.
  package private(set) var crash: BrokerCrash?

  /// A broker event's record.
  package init(at: Instant, _ event: BrokerEvent) {
    self.at = at
    self.event = event
    crash = BrokerCrash(event)
  }
}
