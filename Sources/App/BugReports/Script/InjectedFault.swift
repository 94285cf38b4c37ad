import Environment
import Harness
import Judging
import Operations

/// A fault as it happened in a run: on which nodes, and when.
struct InjectedFault: Sendable {
  let id: FaultID
  let fault: Fault
  let nodes: [NodeID]
  /// From the start of the load. For a failpoint, this is when it was armed.
  let began: Duration
  /// When its verification ended.
  let ended: Duration
  /// The event inside a node for which it waited, if any.
  var nodeEvent: String?
  /// The queue whose process it killed, if any.
  var queue: QueueID?
  /// How long a failpoint waited for its call.
  var waitForCall = Duration.zero

  /// In the order in which they began. Steps that did nothing are left out, and so are the repairs
  /// after the last step.
  static func all(in run: RunResult, of plan: TestPlan, evidence: StepEvidence) -> [InjectedFault] {
    let start = run.timeline.loadBegan
    return run.faultCourses.compactMap { course in
      guard let began = course.began, let last = course.last,
        last.event.wasInjected(hasEvidence: evidence.exists(for: course.step.id)),
        let step = plan.schedule.steps.first(where: { $0.id == course.step.id })
      else { return nil }
      var queue: QueueID?
      var time = began
      // Such a step may have waited for a victim.
      if case .crash = step.fault { (queue, time) = (evidence.crashedQueue(of: step.id), last.at) }
      let wait = step.fault.kind.has(.waitsForCall) ? evidence.waitForCall(of: step.id) : .zero
      return InjectedFault(
        id: step.id, fault: step.fault, nodes: course.nodes, began: time - start - wait,
        ended: last.at - start, nodeEvent: step.trigger.occasion?.nodeEvent, queue: queue,
        waitForCall: wait)
    }.sorted { $0.began < $1.began }
  }

  private var targets: String { Readable.list(nodes.map(\.description)) }

  /// What a reader is told to do.
  var instruction: String {
    switch fault {
    case .partition(.isolate): "Partition \(targets) from the other nodes"
    case .partition(.oneWay): "Drop the packets from \(targets) to the other nodes"
    case .cutLink: "Partition \(targets) from each other"
    case .cutClients: "Partition \(targets) from the clients"
    case .heal(nil): "Heal the cluster"
    case .heal: "End the earlier fault"
    case .resetClients: "Reset the client connections of \(targets)"
    case .resetLinks(_, let options) where options[.peers] == .targets:
      "Reset the TCP connections between \(targets)"
    case .resetLinks: "Reset the TCP connections between \(targets) and the other nodes"
    case .kill, .killForever: "Kill \(targets)"
    case .killHost: "Disconnect \(targets) from the network, and kill RabbitMQ there"
    case .powerLoss: "Cut the power of \(targets), so that writes without an fsync are lost"
    case .stop: "Stop \(targets) gracefully"
    case .start: "Start \(targets)"
    case .restart: "Restart \(targets) gracefully"
    case .pause: "Pause \(targets) with SIGSTOP"
    case .resume: "Resume \(targets)"
    case .transferLeader(let kind, _): "Move the leader of each \(Self.noun(kind)) to \(targets)"
    case .addMember: "Add a replica on \(targets)"
    case .removeMember: "Remove the replica on \(targets)"
    case .crash(let process, _): "Kill \(process.phrase) on \(targets)"
    case .atCall(.hold, _, let function, let options):
      "On \(targets), suspend "
        + (options[.repeatTime] > .zero
          ? "each caller of \(function) during \(Readable.setting(options[.repeatTime]))"
          : "the next caller of \(function)") + " for \(Readable.setting(options[.holdTime]))"
    case .atCall(.crash, _, let function, _): "On \(targets), kill the next caller of \(function)"
    case .atCall(.kill, _, let function, _): "Kill \(targets) at its next call of \(function)"
    default: "Inject \(fault.name)\(nodes.isEmpty ? "" : " on " + targets) (\(fault.kind.effect))"
    }
  }

  private static func noun(_ kind: QueueKind) -> String {
    kind.isLog ? kind.displayName : kind.displayName + " queue"
  }

  /// For a title: `a partition`. Nil for a step that only ends another.
  var cause: String? {
    if fault.kind.isRestoring { return nil }
    return switch fault {
    case .partition, .cutLink: "a partition"
    case .resetLinks: "a connection reset between nodes"
    case .cutClients, .resetClients: "a lost client connection"
    case .kill, .killForever, .killHost, .atCall(.kill, _, _, _): "a node crash"
    case .stop, .restart: "a node restart"
    case .pause: "a pause of a node"
    case .transferLeader: "a leader change"
    case .addMember: "the addition of a replica"
    case .removeMember: "the removal of a replica"
    case .powerLoss: "a power loss"
    case .crash(let process, _): "the death of \(process.phrase)"
    case .atCall(let action, _, let function, _):
      "a \(action == .hold ? "delay" : "crash") in \(function.qualifiedName)"
    default: "the fault \(fault.name)"
    }
  }
}

extension FaultEvent {
  /// Of the last event of a step. A step that was superseded has evidence only if it got as far as
  /// its verification.
  fileprivate func wasInjected(hasEvidence: Bool) -> Bool {
    stage == .proved || stage == .unproved || (stage == .superseded && hasEvidence)
  }
}
