import Environment
import Program

/// The command that does a run again: its own arguments without those that only concern output.
package struct Reproduction: Sendable {
  package var text: String

  private static let outputOptions: Set<String> = ["--expect", "--runs-directory"]
  private static let outputFlags: Set<String> = ["-q", "--quiet", "--verbose"]

  /// `isPlan` says that the plan is given, so that there is no seed to name; the options `without`
  /// are left out, each with its value.
  package init(arguments: [String], isPlan: Bool = false, without: Set<String> = []) {
    let outputOptions = Self.outputOptions.union(without)
    var kept: [String] = []
    var rest = arguments[...]
    while let argument = rest.popFirst() {
      if outputOptions.contains(argument) {
        rest = rest.dropFirst()
        continue
      }
      let name = argument.cut(atFirst: "=")?.before ?? argument
      if outputOptions.contains(name) || Self.outputFlags.contains(argument) { continue }
      kept.append(ShellWord.quoted(Passwords.hidden(inArgument: argument)))
    }
    if !isPlan, !arguments.contains(where: { $0.hasPrefix("--seed") }) { kept += ["--seed", "1"] }
    text = kept.joined(separator: " ")
  }

  /// Adds an option with its value.
  package mutating func add(_ option: String, _ value: String) {
    text += (text.isEmpty ? "" : " ") + "\(option) \(ShellWord.quoted(value))"
  }
}
