import Program
import Environment

extension PlanArguments {
  /// The scenarios that `--scenario` lists; nil stands for the default scenario.
  func scenarioNames() throws -> [String?] {
    // A file's name may have a comma.
    guard let text = schedule, text.contains(byte: ","), !Paths.isFile(text) else {
      return [schedule]
    }
    let names = text.fields(separatedBy: ",").map { String($0.trimmingSpace) }
    guard !names.isEmpty else {
      throw CommandFailure.usage("--scenario names no scenario")
    }
    return names
  }
}
