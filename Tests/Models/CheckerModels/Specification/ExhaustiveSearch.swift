import Checkers
import Operations

/// Decides the history of a quorum queue by trying every order of its operations against
/// `QueueSpecification`, with every delivery and release that no client can have seen.
///
/// A partition may release each session that it reaches once after it begins, and once more after
/// it heals, if it then holds nothing that arrived before the heal.
package struct ExhaustiveSearch {
  private struct Progress: Hashable {
    var answers = 0
    var settlements = 0
    var hasAsked = false
    var isClosed = false
    /// The chances of a release that it has used.
    var releases: Set<Int> = []
    /// Whether it was sent something that never arrived, after which only a release follows.
    var hasUnseen = false
    /// The answers that came before the last release, whose settlements do nothing.
    var released = 0
  }

  private struct State: Hashable {
    var queue = QueueSpecification()
    var published: Set<Int> = []
    var sessions: [Progress]

    /// What it assumes that nobody saw. The search tries the plainest states first.
    var guesses: Int { sessions.reduce(0) { $0 + $1.releases.count + ($1.hasUnseen ? 2 : 0) } }
  }

  /// The states that can follow one.
  private struct Moves {
    let state: State
    let deadline: Int
    private(set) var found: [State] = []
    /// The result of an operation that leaves the queue as it is. Taking it now rules out no order.
    private(set) var free: State?

    init(from state: State, by deadline: Int) { (self.state, self.deadline) = (state, deadline) }

    /// `step` is nil for an operation without effect.
    mutating func attempt(
      _ step: QueueSpecification.Step?, from start: Int, _ note: (inout State) -> Void
    ) {
      var next = state
      guard start <= deadline, step.map({ next.queue.step($0) }) ?? true else { return }
      note(&next)
      if step == nil || step == .getEmpty { free = next } else { found.append(next) }
    }
  }

  private static let maxStates = 300_000

  private let history: SmallHistory
  /// By session, in the order in which they were sent.
  private let settlements: [[(at: Int, answer: Int, step: QueueSpecification.Step)]]
  /// By session: from when on it may be released.
  private let chances: [[(from: Int, isHeal: Bool)]]

  package init(_ history: SmallHistory) {
    precondition(history.kind == .quorum)
    self.history = history
    settlements = history.sessions.enumerated().map { number, session in
      session.answers.enumerated().compactMap {
        place, answer -> (at: Int, answer: Int, step: QueueSpecification.Step)? in
        guard let at = answer.settled, let message = answer.message else { return nil }
        return (
          at, place, answer.isRequeued ? .requeue(message, by: number) : .ack(message, by: number)
        )
      }.sorted { $0.at < $1.at }
    }
    chances = history.sessions.indices.map { session in
      history.partitions.filter { history.reaches($0, session) }
        .flatMap { [($0.from, false)] + ($0.healed.map { [($0, true)] } ?? []) }
    }
  }

  /// Nil if it has too many states.
  package var isLinearizable: Bool? {
    var pending = [State(sessions: history.sessions.map { _ in Progress() })]
    var seen = Set(pending)
    while let state = pending.popLast() {
      guard seen.count <= Self.maxStates else { return nil }
      let (deadline, queue) = (deadline(in: state), state.queue)
      let isEmpty =
        queue.backlog.isEmpty && queue.requeued.isEmpty && queue.held.values.allSatisfy(\.isEmpty)
      if deadline == .max, isEmpty || !history.isDrained { return true }
      let next = successors(of: state, by: deadline).filter {
        !isDeadEnd($0) && seen.insert($0).inserted
      }
      pending += next.sorted { $0.guesses > $1.guesses }
    }
    return false
  }

  /// The first completion of an operation that has not taken effect.
  private func deadline(in state: State) -> Int {
    let confirms = history.publishes.indices.filter { !state.published.contains($0) }.compactMap {
      history.publishes[$0].confirmed
    }
    let arrivals = nextAnswers(in: state).map(\.received)
    return (confirms + arrivals).min() ?? .max
  }

  private func successors(of state: State, by deadline: Int) -> [State] {
    var found: [State] = []
    for number in history.sessions.indices where !state.sessions[number].isClosed {
      var moves = Moves(from: state, by: deadline)
      addSteps(of: number, to: &moves)
      if let free = moves.free { return [free] }
      addReleases(of: number, to: &moves)
      found += moves.found
    }
    var moves = Moves(from: state, by: deadline)
    for (message, publish) in history.publishes.enumerated()
    where !state.published.contains(message) {
      // An unconfirmed publish may never take effect, but none does after a later one of its
      // channel.
      let isLate = state.published.contains {
        history.publishes[$0].channel == publish.channel
          && history.publishes[$0].invoked > publish.invoked
      }
      if !isLate {
        moves.attempt(.publish(message), from: publish.invoked) { $0.published.insert(message) }
      }
    }
    return found + moves.found
  }

  /// Its next settlement, its next answer, and the deliveries that it never saw.
  private func addSteps(of number: Int, to moves: inout Moves) {
    let (session, state) = (history.sessions[number], moves.state)
    let progress = state.sessions[number]
    let settlement = settlements[number].dropFirst(progress.settlements).first
    /// A get follows the settlements that its channel sent before it.
    func dequeue(_ message: Int?, _ isFlagged: Bool, asked: Int, _ note: (inout State) -> Void) {
      if let prefetch = session.prefetch, let message {
        moves.attempt(
          .deliver(message, to: number, redelivered: isFlagged, prefetch: prefetch),
          from: session.opened, note)
      } else if asked < settlement?.at ?? .max {
        moves.attempt(
          message.map { .get($0, by: number, redelivered: isFlagged) } ?? .getEmpty, from: asked,
          note)
      }
    }
    if let settlement, settlement.answer < progress.answers {
      let isVoid = settlement.answer < progress.released
      moves.attempt(isVoid ? nil : settlement.step, from: settlement.at) {
        $0.sessions[number].settlements += 1
      }
    }
    let answer = session.answers.dropFirst(progress.answers).first
    if let answer, !progress.hasUnseen {
      dequeue(answer.message, answer.isFlagged, asked: answer.asked) {
        $0.sessions[number].answers += 1
      }
    }
    let mayBeReleased = progress.releases.count < chances[number].count
    let next = nextAnswers(in: state)
    let awaitsEmpty = next.contains { [moves] in $0.message == nil && $0.asked <= moves.deadline }
    let wanted = state.queue.backlog + (state.queue.held[number] ?? [])
    let isAwaited = next.contains { $0.message.map(wanted.contains) == true }
    let mayMiss =
      session.prefetch != nil
      ? answer == nil || mayBeReleased
      : answer == nil && session.asking != nil && !progress.hasAsked
    for message in mayMiss ? state.queue.requeued.sorted() + state.queue.backlog.prefix(1) : [] {
      let isRequeued = state.queue.requeued.contains(message)
      // It would stay with a session that is never released. And it can wait until an answer needs
      // it out of the way, or needs the session's release.
      guard mayBeReleased || session.lost != nil || !history.isDrained,
        awaitsEmpty || !isRequeued && (isAwaited || answer != nil)
      else { continue }
      dequeue(message, isRequeued, asked: session.asking ?? 0) {
        $0.sessions[number].hasAsked = session.prefetch == nil
        $0.sessions[number].hasUnseen = true
      }
    }
  }

  private func nextAnswers(in state: State) -> [SmallHistory.Answer] {
    zip(history.sessions, state.sessions).compactMap { $0.answers.dropFirst($1.answers).first }
  }

  private func pendingAnswers(in state: State) -> some Sequence<SmallHistory.Answer> {
    zip(history.sessions, state.sessions).lazy.flatMap { $0.answers.dropFirst($1.answers) }
  }

  /// Whether an answer that is still to come needs a message that cannot be delivered that way.
  private func isDeadEnd(_ state: State) -> Bool {
    pendingAnswers(in: state).contains { answer in
      guard let message = answer.message, state.published.contains(message),
        !state.queue.backlog.contains(message)
      else { return false }
      return !answer.isFlagged
        || !state.queue.requeued.contains(message)
          && !state.queue.held.values.contains { $0.contains(message) }
    }
  }

  private func addReleases(of number: Int, to moves: inout Moves) {
    let (session, progress) = (history.sessions[number], moves.state.sessions[number])
    guard let held = moves.state.queue.held[number] else { return }
    // The end of a session can wait until another needs one of its messages.
    let isNeeded = nextAnswers(in: moves.state).contains { $0.message.map(held.contains) == true }
    if progress.answers == session.answers.count, session.lost != nil, isNeeded {
      moves.attempt(.release(number), from: 0) {
        $0.sessions[number] = Progress(answers: progress.answers, isClosed: true)
      }
    }

    let settled = settlements[number].prefix(progress.settlements).map(\.answer)
    let oldest = (progress.released..<progress.answers).first {
      !settled.contains($0) && session.answers[$0].message != nil
    }
    for (chance, (from, isHeal)) in chances[number].enumerated()
    where !progress.releases.contains(chance) {
      if isHeal, let oldest, session.answers[oldest].received < from { continue }
      moves.attempt(.release(number), from: from) {
        $0.sessions[number].releases.insert(chance)
        $0.sessions[number].released = progress.answers
        $0.sessions[number].hasUnseen = false
      }
    }
  }
}
