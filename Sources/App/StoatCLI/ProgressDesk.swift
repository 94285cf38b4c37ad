import ClientLogic
import Execution
import Environment
import Harness
import Operations
import Report
import Running
import Locks
import SystemControl

/// Hears what happens during a comparison, from any thread, and shows it as progress.
final class ProgressDesk: Sendable {
  private struct State {
    var writer: ProgressWriter
    var system: (any SystemControl.System)?
    var plan: TestPlan
    var active: [FaultID: ActiveFault] = [:]
    var down: [NodeID] = []
    var waiting: Waiting?
    var loadBegan: Instant?
  }
  private let state: Lock<State>
  private let isQuiet: Bool

  init(plan: TestPlan, isQuiet: Bool) {
    self.isQuiet = isQuiet
    state = Lock(State(writer: Self.writer(plan.name, isQuiet), plan: plan))
  }

  private static func writer(_ title: String, _ isQuiet: Bool) -> ProgressWriter {
    let line = ProgressLine(
      title: title, isTerminal: Terminal.isInteractive, width: Terminal.width)
    return ProgressWriter(line) { text in
      if !isQuiet { Terminal.tell(text) }
    }
  }

  /// Takes a signal.
  func hear(_ signal: RunProgress) {
    state.withLock { state in
      switch signal {
      case .directory(let path): state.writer.message("run directory: \(path)")
      case .clusterDirectory(let path):
        state.writer.message("cluster directory (logs, and the undo log for stoat heal): \(path)")
      case .system(let system): state.system = system
      case .boot: state.writer.message(Self.beginning(state))
      case .teardown: state.writer.message(Self.ending(state))
      case .check: state.writer.message("checking the histories")
      case .run(let plan): Self.begin(plan, &state, isQuiet)
      case .signal(let signal): Self.hear(signal, &state)
      }
    }
  }

  /// Ends the progress line.
  func finish() {
    state.withLock { $0.writer.finish() }
  }

  /// Says that the run is being taken down.
  func noteInterrupt() {
    state.withLock { state in
      state.writer.message("interrupted: \(Self.ending(state)); an incomplete run has no report")
    }
  }

  private static func beginning(_ state: State) -> String {
    let count = state.plan.cluster.nodes
    let nodes = count == 1 ? "1 node" : "\(count) nodes"
    return isGuest(state)
      ? "starting the TCP proxy to the existing cluster of \(nodes)"
      : "booting \(nodes)"
  }

  private static func ending(_ state: State) -> String {
    isGuest(state)
      ? "stopping the TCP proxy; the brokers keep running" : "taking the cluster down"
  }

  /// Whether the cluster is somebody else's.
  private static func isGuest(_ state: State) -> Bool { state.system?.guest != nil }

  private static func begin(_ plan: TestPlan, _ state: inout State, _ isQuiet: Bool) {
    state.writer.finish()
    state.plan = plan
    state.active = [:]
    state.waiting = nil
    state.loadBegan = nil
    state.writer = writer(plan.name, isQuiet)
  }

  private static func hear(_ signal: RunSignal, _ state: inout State) {
    switch signal {
    case .snapshot(let snapshot): state.writer.tick(tick(snapshot, state))
    case .waiting(let waiting): state.waiting = waiting
    case .event(let event):
      switch event.event {
      case .phase(let phase): state.loadBegan = phase == .load ? event.at : nil
      case .fault(let fault): note(fault, &state)
      case .broker(let broker): note(broker, &state)
      default: break
      }
    }
  }

  private static func tick(_ snapshot: Snapshot, _ state: State) -> ProgressTick {
    let queues = zip(state.plan.queues, snapshot.progress.queues).map { plan, progress in
      (kind: plan.kind, confirmed: progress.confirmed)
    }
    let confirmed = queues.grouped(by: \.kind).map { group in
      ConfirmedCount(group[0].kind, group.map(\.confirmed).reduce(0, +))
    }
    var tick = ProgressTick(
      phase: snapshot.phase, elapsed: snapshot.now - .zero,
      operations: snapshot.progress.queues.reduce(0) { $0 + $1.confirmed + $1.delivered },
      confirmed: confirmed,
      activeFaults: state.active.sorted { $0.key < $1.key }.map(\.value.text),
      nodesDown: state.down)
    tick.waiting = state.waiting.map { ($0.reason, $0.left) }
    if let began = state.loadBegan {
      tick.load = (done: snapshot.now - began, planned: state.plan.load)
    }
    return tick
  }

  private static func note(_ fault: FaultEvent, _ state: inout State) {
    let active = ActiveFault(fault)
    switch fault.stage {
    case .began: state.active[fault.fault] = active
    case .skipped: break
    case .proved, .unproved, .failed, .superseded:
      state.active = state.active.filter { !active.ends($0.value) }
      if active.kind?.lasts != true || fault.stage == .failed { state.active[fault.fault] = nil }
    }
    if fault.stage == .failed || fault.stage == .unproved {
      state.writer.message("\(active.text) was not verified: \(fault.displayDetail)")
    }
  }

  private static func note(_ broker: BrokerEvent, _ state: inout State) {
    switch broker.kind {
    case .nodeDown: if let node = broker.node { state.down.append(node) }
    case .nodeUp: state.down.removeAll { $0 == broker.node }
    case .bootRetried:
      state.writer.message("\(broker.node.map(\.description) ?? ""): \(broker.displayDetail)")
    case .leader, .drained, .undrained, .healed, .partitioned, .unsynchronised, .synchronised,
      .logged, .nodeState, .emptied, .replicas, .electionStarted, .electionWon, .snapshotTaken,
      .snapshotInstalled, .booting, .queueOperation:
      break
    }
  }
}

/// A fault that is being done, or in force.
private struct ActiveFault {
  let kind: FaultKind?
  let nodes: [NodeID]
  let text: String

  init(_ fault: FaultEvent) {
    kind = FaultKind(rawValue: fault.name)
    nodes = fault.nodes
    text = fault.name + fault.nodes.map { " \($0)" }.joined()
  }

  /// Whether this one, done, ends the other: a heal ends link faults, a start what befell nodes.
  func ends(_ other: ActiveFault) -> Bool {
    guard let kind, other.kind?.endedBy == kind else { return false }
    return kind == .heal || nodes.contains { other.nodes.contains($0) }
  }
}
