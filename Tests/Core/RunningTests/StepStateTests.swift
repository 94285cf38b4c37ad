import Environment
import Harness
import Operations
import SystemControl
import Testing

@testable import Running

/// The state machines of steps, without a cluster.
@Suite struct StepStateTests {
  private static let (n1, n2, n3) = (NodeID(1), NodeID(2), NodeID(3))
  private static let isolate = Fault.partition(.isolate(.node(n1)))
  private let now = Instant.zero

  private func steps(_ faults: [Fault]) -> (steps: [FaultStep], state: ScheduleState) {
    let steps = faults.enumerated().map { index, fault in
      FaultStep(id: FaultID(UInt32(index)), at: .zero, fault: fault)
    }
    return (steps, ScheduleState(FaultSchedule(name: "test", steps: steps)))
  }

  @Test func aPartitionIsInjectedVerifiedAndUndone() {
    var (steps, state) = steps([Self.isolate, .heal(nil)])
    let id = steps[0].id
    var phases = [state[id]?.phase]
    let transitions: [(inout ScheduleState) -> Void] = [
      { $0.trigger(id) }, { $0.begin(steps[0], on: [Self.n1], at: now) },
      { $0[id]?.finishInjection() }, { $0[id]?.conclude(isVerified: true, at: now) },
      { $0.begin(steps[1], on: [], at: now) },
    ]
    for transition in transitions {
      transition(&state)
      phases.append(state[id]?.phase)
    }
    #expect(phases == [.waiting, .triggered, .injecting, .injected, .verified, .undone])
    #expect(!state.canHeal(nil))
  }

  @Test func aFaultThatEndsDuringItsVerificationIsUndoneAfterIt() {
    var (steps, state) = steps([Self.isolate, .heal(FaultID(0))])
    let id = steps[0].id
    state.begin(steps[0], on: [Self.n1], at: now)
    state[id]?.finishInjection()
    state.begin(steps[1], on: [], at: now)
    #expect(state[id]?.phase == .injected)
    state[id]?.conclude(isVerified: false, at: now)
    #expect(state[id]?.phase == .undone)
  }

  @Test func onlyACrashOrAPauseMayBeginOnABootingNode() {
    let node = FaultTarget.node(Self.n1)
    var (steps, state) = steps([.start(node), .stop(node), .kill(node)])
    state.begin(steps[0], on: [Self.n1], at: now)
    #expect(state.occupant(of: Self.n1, blocking: .kill) == steps[0].id)
    state[steps[0].id]?.setAwaitsBoot(true)
    let claims = steps.dropFirst().map { state.claim($0, on: [Self.n1], inspected: now, at: now) }
    #expect(claims == [false, true])
    #expect(state[steps[0].id]?.isInterrupted == true)
  }

  @Test func aLinkIsRestoredWhenItsLastFaultIsLifted() throws {
    let shared = LinkWay(from: .node(Self.n1), to: .node(Self.n2))
    let own = LinkWay(from: .node(Self.n3), to: .node(Self.n2))
    let slow = LinkConditions(delay: .milliseconds(5))
    let faults: [(LinkFault, [LinkWay])] = [
      (.cut(onlyStream: false), [shared, own]), (.cut(onlyStream: false), [shared]),
      (.shape(slow), [shared, own]), (.shape(LinkConditions(delay: .milliseconds(50))), [own]),
    ]
    var (steps, state) = steps(faults.map { _ in Self.isolate })
    for (step, (fault, ways)) in zip(steps, faults) {
      state.begin(step, on: [Self.n1], at: now)
      try state.impose(fault, on: ways, by: step.id)
    }
    let releases = [FaultID(0), FaultID(0), FaultID(3), nil].map { state.liftLinkFaults(of: $0) }
    let expected = [
      LinkRelease(open: [own]), LinkRelease(),
      LinkRelease(shape: [ShapedWay(way: own, conditions: slow)]),
      LinkRelease(open: [shared], smooth: [shared, own]),
    ]
    #expect(releases == expected)
  }
}
