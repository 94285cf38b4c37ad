import Environment
import Locks

/// Collects the history of one run from the clients, the script and the faults.
final class RehearsalRecorder: Sendable {
  private struct State {
    var events: [RehearsalEvent] = []
    var routes = 0
    var messages = 0
    var account = MessageLedger()
    var lastHandled = 0
    var recordedOnce: Set<String> = []
  }

  private let clock = MonotonicClock()
  private let state = Lock(State())

  private var now: Int { Int(clock.now().nanoseconds / 1_000_000) }
  var events: [RehearsalEvent] { state.withLock { $0.events } }
  /// How long no consumer has acked a message.
  var idleTime: Duration { .milliseconds(now - state.withLock { $0.lastHandled }) }
  /// The confirmed copies that no consumer has acked yet.
  var outstanding: Int { state.withLock { $0.account.outstanding } }

  func outstanding(in queue: String) -> Int { state.withLock { $0.account.outstanding(in: queue) } }

  func record(_ kind: RehearsalEvent.Kind, _ text: String = "", message: Int = 0) {
    state.withLock { add(RehearsalEvent(kind: kind, message: message, text: text), to: &$0) }
  }

  func recordOnce(_ kind: RehearsalEvent.Kind, _ text: String) {
    if state.withLock({ $0.recordedOnce.insert(text).inserted }) { record(kind, text) }
  }

  /// Returns the number of the route.
  func addRoute(_ name: String, isByName: Bool, to queues: [String]) -> Int {
    state.withLock { state in
      add(
        RehearsalEvent(kind: isByName ? .routeByName : .route, text: name, queues: queues),
        to: &state)
      state.routes += 1
      return state.routes - 1
    }
  }

  /// Returns the number of the message.
  func send(on route: Int) -> Int {
    state.withLock { state in
      add(RehearsalEvent(kind: .sent, message: state.messages, route: route), to: &state)
      state.messages += 1
      return state.messages - 1
    }
  }

  /// `first` is the queue in which the first copy must end, if that is known.
  func expect(_ message: Int, in first: String?, alsoIn queues: [String]) {
    let event = RehearsalEvent(kind: .forked, message: message, text: first ?? "", queues: queues)
    state.withLock { add(event, to: &$0) }
  }

  private func add(_ untimed: RehearsalEvent, to state: inout State) {
    var event = untimed
    event.time = now
    if event.kind == .handled || event.kind == .drain { state.lastHandled = event.time }
    state.events.append(event)
    state.account.add(event)
  }
}
