import Environment
import Program
import Linearizability

/// Parses the values of `--map`.
enum FunctionMap {
  /// The functions of all models and of queue histories.
  private static var targets: [String] {
    (ModelName.allCases.flatMap(\.functions) + ["drain"]).uniqued()
  }

  /// The new name of each function, from arguments such as `publish=enqueue,:fetch=:dequeue`.
  static func names(from arguments: [String]) throws -> [String: String] {
    var names: [String: String] = [:]
    for argument in arguments {
      for pair in argument.split(separator: ",", omittingEmptySubsequences: false) {
        let sides = pair.split(separator: "=", omittingEmptySubsequences: false).map { side in
          String(side.filter { !$0.isWhitespace }.drop { $0 == ":" })
        }
        guard sides.count == 2, !sides.contains("") else {
          throw CommandFailure.usage(
            "--map takes NAME=FUNCTION, such as publish=enqueue, not \"\(pair)\"")
        }
        let (name, target) = (sides[0], sides[1])
        guard targets.contains(target) else {
          throw CommandFailure.usage(
            "--map \(pair): unknown function \"\(target)\"; the right side is one of "
              + targets.joined(separator: ", "))
        }
        if let earlier = names[name], earlier != target {
          throw CommandFailure.usage("--map renames \(name) to both \(earlier) and \(target)")
        }
        names[name] = target
      }
    }
    return names
  }
}
