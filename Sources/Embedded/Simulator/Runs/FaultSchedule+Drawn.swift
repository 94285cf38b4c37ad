import Environment
package import Harness
package import Operations

extension FaultSchedule {
  private static let stream: UInt64 = 0x6472_6177
  /// How long each trouble of a storm lasts at most, and how long it is quiet between two.
  private static let longestOfStorm = Duration.seconds(2)

  /// One to four troubles of any kind that such a cluster can have, each ended by its counterpart
  /// within the load phase; they may overlap. A function of the arguments.
  ///
  /// Every fourth comes again and again, for a short time each: what goes wrong in the midst of an
  /// election needs the next fault just then.
  ///
  /// A drawn policy keeps the promotion settings of `policy`. Without one, no step changes a policy
  /// or transfers a leader, so that all queues meet the same faults.
  package static func drawn(
    seed: UInt64, nodes: Int, kinds: [QueueKind], netTick: Duration, load: Duration,
    policy: Mirroring?
  ) -> FaultSchedule {
    var draws = FaultDraws(
      generator: SeededGenerator(seed: seed, stream: stream), nodes: nodes, kinds: kinds,
      policy: policy)
    var troubles: [DrawnTrouble] = []
    let count = Int(draws.generator.draw(in: 1...4))
    for _ in 0..<count {
      guard let fault = draws.fault() else { continue }
      var at = draws.time(from: .milliseconds(500), to: load / 4 * 3)
      let isStorm = draws.generator.draw(below: 4) == 0
      let times = isStorm ? draws.generator.draw(in: 2...8) : 1
      for _ in 0..<times where at < load {
        let longest = isStorm ? Self.longestOfStorm : netTick * 2
        let until = min(at + draws.time(from: .milliseconds(100), to: longest), load)
        troubles.append(DrawnTrouble(fault: fault, at: at, until: until))
        at = until + draws.time(from: .milliseconds(10), to: Self.longestOfStorm)
      }
    }
    return FaultSchedule(name: TestPlan.drawnScheduleName, steps: steps(of: troubles))
  }

  /// The steps in the order of their times, so that each ends an earlier one.
  private static func steps(of troubles: [DrawnTrouble]) -> [FaultStep] {
    let times = troubles.enumerated().flatMap { place, trouble in
      let begin = (at: trouble.at, place: place, isEnd: false)
      let end = (at: trouble.until, place: place, isEnd: true)
      return trouble.fault.kind.lasts ? [begin, end] : [begin]
    }.sorted { ($0.at, $0.place, $0.isEnd ? 1 : 0) < ($1.at, $1.place, $1.isEnd ? 1 : 0) }
    var steps: [FaultStep] = []
    var beginnings = Array(repeating: FaultID(0), count: troubles.count)
    for time in times {
      let id = FaultID(UInt32(steps.count))
      let fault = troubles[time.place].fault
      if !time.isEnd { beginnings[time.place] = id }
      let step = time.isEnd ? fault.ending(of: beginnings[time.place]) : fault
      if let step { steps.append(FaultStep(id: id, at: time.at, fault: step)) }
    }
    return steps
  }
}

private struct DrawnTrouble {
  var fault: Fault
  var at: Duration
  var until: Duration
}

extension Fault {
  /// What ends this fault, which was that step.
  fileprivate func ending(of step: FaultID) -> Fault? {
    guard let form = kind.endedBy?.form else { return nil }
    return form.parameter == .step
      ? form.fault(nil, .step(step)) : form.fault(.sameAs(step), nil)
  }
}

/// Draws single faults by the table of all of them.
private struct FaultDraws {
  /// Changing this list or its order changes the plan of every seed.
  private static let drawable: [FaultKind] = [
    .isolate, .bridge, .ring, .oneWay, .oneWayStream, .cutClients, .slowLinks, .resetClients, .kill,
    .killHost, .stop, .restart, .pause, .setMirroring, .synchronise, .transferLeader,
  ]

  var generator: SeededGenerator
  var nodes: Int
  var kinds: [QueueKind]
  var policy: Mirroring?

  /// A time in whole milliseconds.
  mutating func time(from first: Duration, to last: Duration) -> Duration {
    let range = first.nanoseconds / 1_000_000...max(first, last).nanoseconds / 1_000_000
    return .milliseconds(generator.draw(in: range))
  }

  mutating func fault() -> Fault? {
    let possible = Self.drawable.filter { kind in
      let form = kind.form
      return form.fewestNodes <= nodes
        && form.queues.allSatisfy { kinds.contains($0) }
        && isAvailable(form.parameter)
    }
    let form = possible[generator.index(of: possible.count)].form
    return form.fault(target(form.aim), parameter(form.parameter))
  }

  private func isAvailable(_ parameter: FaultParameter.Kind?) -> Bool {
    switch parameter {
    case .queues: policy != nil && kinds.contains { $0 != .plain }
    case .mirroring: policy != nil
    case nil, .step, .conditions: true
    case .program, .function: false
    }
  }

  private mutating func target(_ aim: FaultAim) -> FaultTarget? {
    let node = FaultTarget.node(NodeID(UInt32(generator.draw(in: 1...Int64(nodes)))))
    let kind = kinds[generator.index(of: kinds.count)]
    let single = [node, .random, .leader(kind)] + (kind == .plain ? [] : [.mirror(kind)])
    let choices: [FaultTarget]
    switch aim {
    case .nobody: return nil
    case .pair: preconditionFailure("no drawable fault takes a pair of nodes")
    case .one: choices = single
    case .part: choices = nodes > 2 ? single + [.minority] : single
    case .anyone: choices = nodes > 2 ? single + [.minority, .all] : single
    }
    return choices[generator.index(of: choices.count)]
  }

  private mutating func parameter(_ kind: FaultParameter.Kind?) -> FaultParameter? {
    switch kind {
    case nil, .step, .program, .function: return nil
    case .queues:
      guard kinds.contains(.mirrored) else { return .queues(.quorum) }
      let isQuorum = kinds.contains(.quorum) && generator.draw(below: 2) == 0
      return .queues(isQuorum ? .quorum : .mirrored)
    case .mirroring:
      guard var changed = policy else { return nil }
      changed.named = []
      changed.replicas = generator.draw(below: 2) == 0 ? 0 : 2
      changed.syncMode = generator.draw(below: 2) == 0 ? .manual : .automatic
      return .mirroring(changed)
    case .conditions:
      let delay = time(from: .milliseconds(5), to: .milliseconds(800))
      let isLossy = generator.draw(below: 3) == 0
      return .conditions(
        LinkConditions(
          delay: delay, jitter: delay / 2, packets: PacketConditions(lost: isLossy ? 50 : 0)))
    }
  }
}
