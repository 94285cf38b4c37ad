import Environment
import Harness
import Operations

/// The incidents of storms, queue by queue.
///
/// The nodes report their faults when a storm is over. Until all have, anything that a storm can do
/// is possible in every quorum queue.
struct StormIncidents: Sendable {
  /// What has been reported of one storm.
  private struct Storm: Sendable {
    let step: FaultID
    var assumed: [Incident]
    var faults: [(queue: QueueID, fault: StormFault)] = []
  }

  /// Ra's shortened timers bound how long a queue takes to recover from a single fault.
  private static let settlingTime = PlannedIncidents.settlingTime
  /// What a storm can do. Its cuts have no bound.
  private static let assumedEffects: [FaultEffect] = [
    .unrecordedCut, .processCrashed, .leaderMoved, .delayed,
  ]

  private var finished: [Incident] = []
  private var open: [Storm] = []
  /// When the last finished storm had settled.
  private(set) var settled = Instant.always

  var incidents: [Incident] { open.isEmpty ? finished : finished + open.flatMap(\.assumed) }
  var isInForce: Bool { !open.isEmpty }

  mutating func observe(_ event: FaultEvent, at now: Instant) {
    if event.stage == .began {
      let assumed = Self.assumedEffects.map { Self.incident($0, from: now) }
      return open.append(Storm(step: event.fault, assumed: assumed))
    }
    guard let place = open.firstIndex(where: { $0.step == event.fault }) else { return }
    var storm = open.remove(at: place)
    // A node that has not reported may storm for as long as any step can.
    let end = event.stage == .proved ? now : now + FaultOptionKey.longestStorm
    for index in storm.assumed.indices {
      storm.assumed[index].end(at: end, settlingFor: Self.settlingTime)
    }
    finished += event.stage == .proved ? Self.incidents(of: storm.faults) : storm.assumed
    settled = max(settled, end + Self.settlingTime)
  }

  mutating func observe(_ event: BrokerEvent) {
    guard case .churn(let operation)? = event.evidence, let fault = operation.storm,
      let queue = event.queue,
      let place = open.firstIndex(where: { $0.step.rawValue == operation.number })
    else { return }
    open[place].faults.append((queue, fault))
  }

  private static func incidents(of faults: [(queue: QueueID, fault: StormFault)]) -> [Incident] {
    faults.grouped(by: \.queue).flatMap { group in
      incidents(of: group.map(\.fault).sorted { $0.from < $1.from }, in: group[0].queue)
    }
  }

  /// Failures count one by one, but delays only by when they are possible.
  private static func incidents(of faults: [StormFault], in queue: QueueID) -> [Incident] {
    var (failures, delays): ([Incident], [Incident]) = ([], [])
    for fault in faults + cutsAfterElections(in: faults) {
      var incident = incident(fault.kind.effect, from: fault.from)
      incident.queue = queue
      incident.end(at: max(fault.from, fault.to), settlingFor: settlingTime)
      if fault.kind == .cut { incident.nodes = fault.nodes }
      if incident.effect != .delayed {
        failures.append(incident)
      } else if let last = delays.last, incident.from <= last.settled {
        delays[delays.count - 1].end(at: max(last.ended, incident.ended), settlingFor: settlingTime)
      } else {
        delays.append(incident)
      }
    }
    return failures + delays
  }

  /// A replica that is elected while one of its links is cut finds that link's consumers
  /// unreachable, although the last leader may have served them.
  private static func cutsAfterElections(in faults: [StormFault]) -> [StormFault] {
    let cuts = faults.filter { $0.kind == .cut }
    return faults.filter { $0.kind == .elected }.flatMap { election in
      cuts.filter { cut in
        cut.from <= election.to && election.from <= cut.to
          && election.nodes.allSatisfy(cut.nodes.contains)
      }.map { StormFault(.cut, on: $0.nodes, from: election.from, to: $0.to) }
    }
  }

  private static func incident(_ effect: FaultEffect, from start: Instant) -> Incident {
    var incident = Incident(effect, from: start)
    incident.queueTypes = [.quorum]
    incident.isOfStorm = true
    return incident
  }
}
