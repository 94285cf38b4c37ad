import Environment
import Harness
import Operations
import SystemControl

// Where faults overlap, a link, disk or clock has the effects of all that are not lifted.
extension ScheduleState {
  /// An alarm that a step has raised on a node.
  struct Alarm: Sendable {
    let node: NodeID
    let resource: ResourceAlarm
  }

  private var unlifted: [StepState] { imposing.filter { !$0.isLifted } }

  /// Whether the step's effect is on the system.
  func isImposed(_ id: FaultID) -> Bool { unlifted.contains { $0.id == id } }

  /// Removes and returns the undos of a step, or of all steps, latest first.
  mutating func takeUndos(of id: FaultID?) -> [FaultUndo] {
    var undos: [FaultUndo] = []
    for step in imposing.reversed() where id == nil || step.id == id {
      if let undo = self[step.id]?.takeUndo() { undos.append(undo) }
    }
    return undos
  }

  // MARK: Links

  private var linkFaults: [(step: FaultID, fault: LinkFault, ways: [LinkWay])] {
    unlifted.compactMap { step in
      guard case .links(let fault, let ways)? = step.effect else { return nil }
      return (step.id, fault, ways)
    }
  }

  func isCut(_ way: LinkWay) -> Bool {
    linkFaults.contains { $0.fault.isCut && $0.ways.contains(way) }
  }

  /// The step whose link fault this one would end.
  func conflict(_ ways: [LinkWay], _ fault: LinkFault) -> (step: FaultID, way: LinkWay)? {
    let either = Set(ways + ways.map(\.reversed))
    for held in linkFaults where !held.fault.agrees(with: fault) {
      if let way = held.ways.first(where: either.contains) { return (held.step, way) }
    }
    return nil
  }

  /// Throws if it would end the link fault of another step.
  mutating func impose(_ fault: LinkFault, on ways: [LinkWay], by id: FaultID) throws(SystemFailure)
  {
    if let other = conflict(ways, fault) {
      throw SystemFailure(
        .failed,
        "fault \(other.step) cuts \(other.way.words) in another way, which this would end: heal it "
          + "first")
    }
    impose(.links(fault, ways), by: id)
  }

  /// Lifts the link fault of a step, or all. A link stays cut, or shaped, while another step wants
  /// it so.
  mutating func liftLinkFaults(of id: FaultID?) -> LinkRelease {
    let ending = linkFaults.filter { id == nil || $0.step == id }
    for fault in ending { self[fault.step]?.lift() }
    let remaining = linkFaults
    var release = LinkRelease()
    for (_, fault, ways) in ending {
      for way in ways {
        let kept = remaining.last { $0.fault.isCut == fault.isCut && $0.ways.contains(way) }
        release.add(way, after: fault, keeping: kept?.fault)
      }
    }
    return release
  }

  // MARK: Disks, clocks and alarms

  private func effects(on node: NodeID) -> [StepState.Effect] {
    unlifted.filter { $0.nodes.contains(node) }.compactMap(\.effect)
  }

  func diskConditions(of node: NodeID) -> DiskConditions {
    var combined = DiskConditions.healthy
    for case .disk(let conditions) in effects(on: node) {
      combined = combined.combined(with: conditions)
    }
    return combined
  }

  func clockSkew(of node: NodeID) -> ClockSkew {
    var combined = ClockSkew()
    for case .clock(let skew) in effects(on: node) { combined = combined.combined(with: skew) }
    return combined
  }

  func hasAlarm(_ resource: ResourceAlarm, on node: NodeID) -> Bool {
    for case .alarm(resource) in effects(on: node) { return true }
    return false
  }

  /// Every alarm that was raised, healed or not.
  var alarms: [Alarm] {
    imposing.flatMap { step -> [Alarm] in
      guard case .alarm(let resource)? = step.effect else { return [] }
      return step.nodes.map { Alarm(node: $0, resource: resource) }
    }
  }
}
