import AMQP
import Environment
import Locks
import Operations
import RecordingProxy

/// Turns what the user's programs publish and handle into the events of a rehearsal.
///
/// Each copy of a message counts as one message, which any queue may deliver: a program may reject
/// it, and so send it on. Where a dead letter goes to several queues, its first arrival proves that
/// it was dead-lettered, and the other queues then owe a copy too.
final class ApplicationTraffic: Sendable {
  private struct Source: Hashable {
    let program: Int
    let queue: MessageFlow.Place
    let isByName: Bool
  }

  /// The queues to which a message goes on from one queue.
  private struct Fork {
    let from: MessageFlow.Place
    let arrivals: [MessageFlow.Arrival]
    var isProved = false
  }

  private struct Copy {
    let number: Int
    let queue: MessageFlow.Place
    let routing: MigratingApplication.Routing
    /// At most one per queue: a rejection may be lost with its connection, and then be repeated.
    var forks: [Fork] = []
  }

  private struct State {
    var routes: [Source: Int] = [:]
    var copies: [MessageID: Copy] = [:]
  }

  private let flow: MessageFlow
  private let recorder: RehearsalRecorder
  private let state = Lock(State())

  init(flow: MessageFlow, recorder: RehearsalRecorder) {
    (self.flow, self.recorder) = (flow, recorder)
  }

  func take(_ traffic: MigratingApplication.Traffic) {
    state.withLock { state in
      switch traffic {
      case .sent(let id, let queue, let routing, let program, let isByName):
        let source = Source(program: program, queue: queue.place, isByName: isByName)
        let name =
          (isByName ? "by name to " : "") + "\(queue.place.label) by program \(program + 1)"
        let route = state.routes[source] ?? recorder.addRoute(name, isByName: isByName, to: [])
        state.routes[source] = route
        var copy = Copy(number: recorder.send(on: route), queue: queue.place, routing: routing)
        let arrivals = flow.arrivals(
          entering: queue.place, key: routing.key, headers: routing.headers)
        if let arrivals, arrivals.map(\.place) != [queue.place] {
          copy.forks = [Fork(from: queue.place, arrivals: arrivals)]
        }
        state.copies[id] = copy
      case .confirmed(let id):
        if let copy = state.copies[id] { recorder.record(.confirmed, message: copy.number) }
      case .discarded(let id, let queue) where flow.keepsRejections(of: queue.place):
        guard var copy = state.copies[id] else { return }
        noteArrival(of: &copy, in: queue.place)
        noteRejection(of: &copy, in: queue.place)
        state.copies[id] = copy
      case .acked(let id, let queue), .discarded(let id, let queue):
        guard var copy = state.copies[id] else { return }
        noteArrival(of: &copy, in: queue.place)
        recorder.record(.handled, queue.place.label, message: copy.number)
        state.copies[id] = copy
      }
    }
  }

  /// The number of a message that one of Stoat's consumers is about to ack.
  ///
  /// A message has an ID for each queue that it was published to. This picks that of the first
  /// queue that it was dead-lettered from, or else of the queue itself, or of one that leads here.
  func identify(_ properties: BasicProperties, in place: MessageFlow.Place) -> Int? {
    let origin = properties.headers?["x-first-death-queue"]?.text
    return state.withLock { state in
      let copies = MigratingApplication.ids(in: properties.headers).compactMap { id in
        state.copies[id].map { (id: id, copy: $0) }
      }
      let found =
        copies.first { $0.copy.queue.name == origin } ?? copies.first { $0.copy.queue == place }
        ?? copies.first { _, copy in
          flow.arrivals(entering: copy.queue, key: copy.routing.key, headers: copy.routing.headers)?
            .contains { $0.place == place } ?? true
        }
      guard let id = found?.id, var copy = found?.copy else { return nil }
      noteArrival(of: &copy, in: place)
      state.copies[id] = copy
      return copy.number
    }
  }

  private func noteRejection(of copy: inout Copy, in place: MessageFlow.Place) {
    if copy.forks.contains(where: { $0.from == place }) { return }
    let key = copy.forks.flatMap(\.arrivals).last { $0.place == place }?.key ?? copy.routing.key
    guard let arrivals = flow.arrivals(rejectedIn: place, key: key, headers: copy.routing.headers)
    else { return }
    // Where another branch has already led to a queue that may send messages on, this copy would
    // count as a duplicate.
    let known = copy.forks.flatMap(\.arrivals).map(\.place).filter { $0 != place }
    if arrivals.contains(where: { flow.keepsRejections(of: $0.place) }),
      arrivals.allSatisfy({ known.contains($0.place) })
    {
      recorder.record(.handled, place.label, message: copy.number)
    }
    copy.forks.append(Fork(from: place, arrivals: arrivals))
  }

  /// An arrival in the rejecting queue itself proves nothing, because it may be a redelivery.
  private func noteArrival(of copy: inout Copy, in place: MessageFlow.Place) {
    for (index, fork) in copy.forks.enumerated() where !fork.isProved && fork.from != place {
      var others = fork.arrivals.map(\.place)
      guard let own = others.firstIndex(of: place) else { continue }
      others.remove(at: own)
      copy.forks[index].isProved = true
      if !others.isEmpty || copy.forks.count > 1 { expect(copy.number, in: place, alsoIn: others) }
      doubtMergedCopies(of: copy)
      return
    }
  }

  /// Where two copies end in one queue, a duplicate delivery of one can hide the loss of the other.
  private func doubtMergedCopies(of copy: Copy) {
    let ends = copy.forks.filter(\.isProved).flatMap(\.arrivals).map(\.place).filter {
      !flow.keepsRejections(of: $0)
    }
    if let merging = ends.first(where: { place in ends.count { $0 == place } > 1 }) {
      recordDoubt(about: merging)
    }
  }

  private func recordDoubt(about merging: MessageFlow.Place) {
    recorder.recordOnce(
      .doubt,
      "a dead letter is routed to \(merging.label) more than once, so Stoat cannot distinguish "
        + "its copies from duplicate deliveries")
  }

  /// A queue with a dead-letter exchange may send its copy on, so any queue may deliver that one.
  private func expect(
    _ message: Int, in first: MessageFlow.Place, alsoIn others: [MessageFlow.Place]
  ) {
    let all = [first] + others
    let merging = all.first { place in
      flow.keepsRejections(of: place) && all.count(where: { $0 == place }) > 1
    }
    if let merging { recordDoubt(about: merging) }
    let rest = merging == nil ? others : Array(all.uniqued().dropFirst())
    recorder.expect(
      message, in: flow.keepsRejections(of: first) ? nil : first.label,
      alsoIn: rest.map { flow.keepsRejections(of: $0) ? MessageLedger.anywhere : $0.label })
  }
}

extension MigratingApplication.Queue {
  var place: MessageFlow.Place { MessageFlow.Place(vhost: vhost, name: name) }
}
