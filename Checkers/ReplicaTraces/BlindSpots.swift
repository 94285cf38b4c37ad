import Environment
import Harness

/// What the tracer could not see in a release of Ra. A rule that needs it is not tested.
struct BlindSpots: Sendable {
  /// The functions of Ra that it found no way to trace.
  var functions: [String] = []
  /// The records that it could not read.
  var messages: [String] = []

  /// Nil if the tracer saw everything.
  var reason: String? {
    let parts = functions.map { "the function \($0)" } + messages.map { "the message \($0)" }
    return parts.isEmpty
      ? nil : "the tracer does not know \(parts.joined(separator: " or ")) of this Ra"
  }

  mutating func add(_ other: BlindSpots) {
    functions = (functions + other.functions).uniqued()
    messages = (messages + other.messages).uniqued()
  }

  /// Whether a failure rests on events that the tracer can have missed.
  func mayCause(_ failure: RaftFailure) -> Bool {
    let needs: [String] =
      switch failure {
      case .minorityCommit, .outdatedAck: ["handle_leader", "append_entries_reply"]
      case .minorityElection: ["handle_candidate", "request_vote_result"]
      case .staleVote, .doubleVote, .forgottenVote:
        ["handle_follower", "handle_state_enter", "request_vote_rpc"]
      default: ["handle_state_enter"]
      }
    return (functions + messages).contains(where: needs.contains)
  }
}
