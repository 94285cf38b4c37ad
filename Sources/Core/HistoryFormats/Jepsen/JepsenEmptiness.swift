/// Finds the operation at whose end a queue was seen empty for good.
///
/// It is the end of a dequeue that brought nothing, or of a drain, which was invoked after all that
/// was ever enqueued had ended, and after which nothing was taken by an operation that was invoked
/// only then. Where something that was invoked later is in doubt, it may have taken a message, and
/// the client may have been told the wrong thing: so the first such end counts behind which nothing
/// in doubt was invoked, and if there is none, the proof stands at the end of the history.
///
/// Several drains may run at once, and one may return nothing because another holds the messages.
/// So the proof never stands before the completion of an operation that took something.
///
/// In a copy of a history of our own only the proofs of the original count, and no client's word.
struct JepsenEmptiness: Sendable {
  /// The place of that end.
  var seen: Int
  /// Behind which place the proof stands.
  var proof: Int

  /// Nil if the history shows nothing of the kind.
  init?(of history: JepsenHistory, takes: JepsenTakes, provers: Set<Int64>?) {
    var lastEnqueue = -1
    var lastTaking = -1
    var lastReceipt = -1
    var lastDoubt = -1
    var first: Int?
    // By place, since copying each operation would take most of the time.
    let operations = history.operations
    // Only what follows the last enqueue can be a proof or can rule one out.
    for place in operations.indices.reversed() where operations[place].process != .nemesis {
      let partner = Int(history.partners[place])
      if operations[place].function == .enqueue {
        lastEnqueue = place
        break
      } else if operations[place].type != .invoke {
        takes.forEachValue(of: history, at: place) { _ in
          lastTaking = max(lastTaking, partner)
          lastReceipt = max(lastReceipt, place)
        }
      } else if partner < 0 || operations[partner].type == .info {
        lastDoubt = max(lastDoubt, place)
      }
    }
    // The proof of a native history stays where it was, so that a later delivery still refutes it.
    let earliest = provers == nil ? max(lastDoubt + 1, lastReceipt) : lastDoubt + 1
    for place in (lastEnqueue + 1)..<operations.count
    where Int(history.partners[place]) > lastEnqueue {
      guard place > lastTaking, Self.isEmptiness(operations[place]),
        !takes.isInconclusive(at: place),
        provers == nil || Self.isProof(operations[place], by: provers ?? [])
      else { continue }
      if place >= earliest {
        (seen, proof) = (place, place)
        return
      }
      first = first ?? place
    }
    guard let first else { return nil }
    (seen, proof) = (first, operations.count - 1)
  }

  private static func isProof(_ operation: JepsenOperation, by provers: Set<Int64>) -> Bool {
    guard case .client(let process) = operation.process else { return false }
    return operation.function == .drain && provers.contains(process)
  }

  private static func isEmptiness(_ operation: JepsenOperation) -> Bool {
    guard operation.type == .ok, operation.process != .nemesis else { return false }
    return operation.function == .drain
      || operation.function == .dequeue && operation.value.isNilOrEmpty
  }
}
