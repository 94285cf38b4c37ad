import CanonicalJSON
import Patterns

/// The pattern of a policy: a regular expression that is searched for in a queue name.
struct PolicyPattern: Sendable {
  let text: String
  let expression: RegularExpression

  init(_ text: String) throws(QueueValueProblem) {
    self.text = text
    do throws(RegularExpression.SyntaxError) {
      expression = try RegularExpression(text)
    } catch {
      throw QueueValueProblem(
        text: "cannot compile the pattern \(JSONValue.string(text).text()): " + error.message)
    }
  }

  func matches(_ name: String) -> Bool { expression.matches(name) }

  /// The backtracking steps of a search, rounded up; 0 for an ordinary one, nil beyond `limit`.
  func cost(of name: String, limit: Int) -> Int? {
    let ordinary = 256
    var steps = ordinary
    while expression.search(name, backtrackingLimit: UInt32(steps)) == nil {
      steps *= 2
      if steps > limit { return nil }
    }
    return steps == ordinary ? 0 : steps
  }
}
