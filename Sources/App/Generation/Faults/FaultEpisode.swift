import Harness
import Operations

/// When a step begins.
struct StepTiming {
  var trigger: Trigger
  var armedFrom: TriggerStart?

  static func at(_ milliseconds: Int) -> StepTiming {
    StepTiming(trigger: .at(.milliseconds(milliseconds)))
  }

  /// A triggered step that is later waits for the same event, so both run or neither does.
  func later(by milliseconds: Int) -> StepTiming {
    let extra = Duration.milliseconds(milliseconds)
    switch trigger {
    case .at(let time): return StepTiming(trigger: .at(time + extra))
    case .on(let occasion, let delay, let bound):
      return StepTiming(
        trigger: .on(occasion, delay: delay + extra, bound: bound), armedFrom: armedFrom)
    }
  }
}

/// Steps that refer only to each other, such as a fault and its heal: the unit that is generated.
/// Step ids count from 0 within the episode.
struct FaultEpisode {
  private(set) var steps: [FaultStep] = []

  /// Appends an optional step.
  @discardableResult
  mutating func add(_ fault: Fault, _ timing: StepTiming) -> FaultID {
    let id = FaultID(UInt32(steps.count))
    steps.append(
      FaultStep(
        id: id, trigger: timing.trigger, fault: fault, isOptional: true, armedFrom: timing.armedFrom
      ))
    return id
  }

  /// Appends the step that undoes an earlier one, if there is such a step.
  mutating func end(_ step: FaultID, _ timing: StepTiming) {
    let kind = steps[Int(step.rawValue)].fault.kind
    if kind == .removeMember {
      add(.addMember(.sameAs(step)), timing)
    } else if kind.endedBy == .heal {
      add(.heal(step), timing)
    } else if let ending = kind.endedBy?.form.fault(.sameAs(step), nil) {
      add(ending, timing)
    }
  }

  /// Whether it is certain to have `node` down or booting at a time.
  func stops(_ node: NodeID, at milliseconds: Int, bootTime: Int) -> Bool {
    steps.contains { step in
      let kind = step.fault.kind
      guard case .at(let time) = step.trigger, time.inMilliseconds <= milliseconds,
        step.fault.target == .node(node) || step.fault.target == .all,
        kind.stopsNode || kind == .restart
      else { return false }
      let ending = steps.first { $0.fault == .start(.sameAs(step.id)) } ?? step
      return kind.isPermanent || milliseconds < ending.trigger.latest.inMilliseconds + bootTime
    }
  }

  /// The episodes of a schedule.
  static func episodes(of steps: [FaultStep]) -> [FaultEpisode] {
    var labels = Array(steps.indices)
    for (index, step) in steps.enumerated() {
      for reference in references(of: step) {
        let (old, new) = (labels[index], labels[reference])
        labels = labels.map { $0 == old ? new : $0 }
      }
    }
    return steps.indices.compactMap { label -> FaultEpisode? in
      let members = steps.indices.filter { labels[$0] == label }
      return members.isEmpty ? nil : FaultEpisode(steps: select(members, of: steps))
    }
  }

  /// The steps of all episodes as one schedule, in the order of their earliest times.
  static func merge(_ episodes: [FaultEpisode]) -> [FaultStep] {
    var all: [FaultStep] = []
    for episode in episodes {
      let offset = UInt32(all.count)
      all += episode.steps.map { step in step.renumbered { FaultID($0.rawValue + offset) } }
    }
    let times = earliestTimes(of: all)
    return select(all.indices.sorted { (times[$0], $0) < (times[$1], $1) }, of: all)
  }

  /// No step's time is before that of a step to which it refers.
  private static func earliestTimes(of steps: [FaultStep]) -> [Int] {
    var times: [Int] = []
    for step in steps {
      var time = 0
      if case .at(let fixed) = step.trigger { time = fixed.inMilliseconds }
      if case .time(let armed)? = step.armedFrom { time = armed.inMilliseconds }
      for reference in references(of: step) { time = max(time, times[reference]) }
      times.append(time)
    }
    return times
  }

  /// The steps at `indices`, numbered from 0. They must include every step to which they refer.
  private static func select(_ indices: [Int], of steps: [FaultStep]) -> [FaultStep] {
    StepList(indices.map { steps[$0] }).renumbered
  }

  private static func references(of step: FaultStep) -> [Int] {
    step.prerequisites.map { Int($0.rawValue) }
  }
}

extension FaultStep {
  /// The step with its id and each of its references to other steps changed.
  func renumbered(by number: (FaultID) -> FaultID) -> FaultStep {
    var step = self
    step.id = number(id)
    if case .on(.proved(let earlier), let delay, let bound) = trigger {
      step.trigger = .on(.proved(number(earlier)), delay: delay, bound: bound)
    }
    if case .step(let earlier)? = armedFrom { step.armedFrom = .step(number(earlier)) }
    if case .heal(let earlier?) = fault { step.fault = .heal(number(earlier)) }
    guard var members = fault.target?.members else { return step }
    for index in members.indices {
      if case .sameAs(let earlier) = members[index] { members[index] = .sameAs(number(earlier)) }
    }
    step.fault = fault.aimed(at: members.count == 1 ? members[0] : .list(members))
    return step
  }
}
