import CanonicalJSON
import Patterns

/// The pattern of a policy: a regular expression that is searched for in a queue name.
struct PolicyPattern: Sendable {
  private let expression: RegularExpression

  init(_ text: String) throws(QueueValueProblem) {
    do throws(RegularExpression.SyntaxError) {
      expression = try RegularExpression(text)
    } catch {
      throw QueueValueProblem(
        text: "cannot compile the pattern \(JSONValue.string(text).text()): " + error.message)
    }
  }

  func matches(_ name: String) -> Bool { expression.matches(name) }
}
