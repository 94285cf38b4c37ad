import Checkers

/// Decides a history without partitions by trying every order of its operations against
/// `QueueSpecification`, with every delivery and release that no client can have seen.
package struct ExhaustiveSearch {
  private struct Progress: Hashable {
    var answers = 0
    var settlements = 0
    var hasAsked = false
    var isClosed = false
  }

  private struct State: Hashable {
    var queue = QueueSpecification()
    var published: Set<Int> = []
    var sessions: [Progress]
  }

  private let history: SmallHistory
  /// By session, in the order in which they were sent.
  private let settlements: [[(at: Int, step: QueueSpecification.Step)]]

  package init(_ history: SmallHistory) {
    precondition(history.partitions.isEmpty)
    self.history = history
    settlements = history.sessions.enumerated().map { number, session in
      session.answers.compactMap { answer -> (at: Int, step: QueueSpecification.Step)? in
        guard let at = answer.settled, let message = answer.message else { return nil }
        return (at, answer.isRequeued ? .requeue(message, by: number) : .ack(message, by: number))
      }.sorted { $0.at < $1.at }
    }
  }

  package var isLinearizable: Bool {
    var pending = [State(sessions: history.sessions.map { _ in Progress() })]
    var seen = Set(pending)
    while let state = pending.popLast() {
      let (deadline, queue) = (deadline(in: state), state.queue)
      let isEmpty =
        queue.backlog.isEmpty && queue.requeued.isEmpty && queue.held.values.allSatisfy(\.isEmpty)
      if deadline == .max, isEmpty || !history.isDrained { return true }
      pending += successors(of: state, by: deadline).filter { seen.insert($0).inserted }
    }
    return false
  }

  /// The first completion of an operation that has not taken effect.
  private func deadline(in state: State) -> Int {
    let confirms = history.publishes.indices.filter { !state.published.contains($0) }.compactMap {
      history.publishes[$0].confirmed
    }
    let arrivals = zip(history.sessions, state.sessions).compactMap {
      $0.answers.dropFirst($1.answers).first?.received
    }
    return (confirms + arrivals).min() ?? .max
  }

  private func successors(of state: State, by deadline: Int) -> [State] {
    var found: [State] = []
    func attempt(_ step: QueueSpecification.Step, from start: Int, _ note: (inout State) -> Void) {
      var next = state
      guard start <= deadline, next.queue.step(step) else { return }
      note(&next)
      found.append(next)
    }
    for (message, publish) in history.publishes.enumerated()
    where !state.published.contains(message) {
      attempt(.publish(message), from: publish.invoked) { $0.published.insert(message) }
    }
    for (number, session) in history.sessions.enumerated() where !state.sessions[number].isClosed {
      let progress = state.sessions[number]
      let settlement = settlements[number].dropFirst(progress.settlements).first
      /// A get follows the settlements that its channel sent before it.
      func dequeue(_ message: Int?, _ isFlagged: Bool, asked: Int, _ note: (inout State) -> Void) {
        if let prefetch = session.prefetch, let message {
          attempt(
            .deliver(message, to: number, redelivered: isFlagged, prefetch: prefetch),
            from: session.opened, note)
        } else if asked < settlement?.at ?? .max {
          attempt(
            message.map { .get($0, by: number, redelivered: isFlagged) } ?? .getEmpty, from: asked,
            note)
        }
      }
      if let settlement {
        attempt(settlement.step, from: settlement.at) { $0.sessions[number].settlements += 1 }
      }
      if let answer = session.answers.dropFirst(progress.answers).first {
        dequeue(answer.message, answer.isFlagged, asked: answer.asked) {
          $0.sessions[number].answers += 1
        }
        continue
      }
      if session.lost != nil {
        attempt(.release(number), from: 0) { $0.sessions[number].isClosed = true }
      }
      guard session.prefetch != nil || session.asking != nil && !progress.hasAsked else { continue }
      for message in state.queue.requeued.sorted() + state.queue.backlog.prefix(1) {
        dequeue(message, state.queue.requeued.contains(message), asked: session.asking ?? 0) {
          $0.sessions[number].hasAsked = true
        }
      }
    }
    return found
  }
}
