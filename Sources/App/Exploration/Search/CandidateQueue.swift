/// Orders the planning of candidates and the counting of their results.
///
/// With a window, results count in the order of planning, and each candidate is planned when the
/// one `window` places before it has been counted. The search then does not depend on the number of
/// workers or on their timing. Without one, a slow run holds up no other.
struct CandidateQueue: Sendable {
  private let window: Int?
  private let limit: Int
  private var pending: [Candidate] = []
  /// Results that wait for an earlier one, by the number of their candidate.
  private var waiting: [Int: FinishedCandidate] = [:]
  private var nextNumber: Int
  private var counted = 0

  /// `firstNumber` is the number of the first candidate.
  init(window: Int?, limit: Int?, firstNumber: Int) {
    self.window = window
    self.limit = limit ?? Int.max
    nextNumber = firstNumber
  }

  /// Nil if the limit is reached, or until more results have been counted.
  mutating func take(from state: inout SearchState) -> Candidate? {
    if window == nil { return state.planned < limit ? state.next() : nil }
    fill(from: &state)
    return pending.isEmpty ? nil : pending.removeFirst()
  }

  mutating func finish(_ trial: FinishedCandidate) { waiting[trial.candidate.number] = trial }

  /// The next result to count; the caller has counted all earlier ones.
  mutating func nextResult(planningWith state: inout SearchState) -> FinishedCandidate? {
    if window == nil { return waiting.popFirst()?.value }
    fill(from: &state)
    guard let trial = waiting.removeValue(forKey: nextNumber) else { return nil }
    nextNumber += 1
    counted += 1
    return trial
  }

  private mutating func fill(from state: inout SearchState) {
    while state.planned < min(limit, counted + (window ?? 0)) { pending.append(state.next()) }
  }
}
