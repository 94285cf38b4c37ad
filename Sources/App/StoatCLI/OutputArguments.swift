import ArgumentParser
import Execution
import Planning
import Program
import CanonicalJSON
import Environment
import Harness
import Judging
import Report
import Workloads

/// The options about what comes out.
struct OutputArguments: ParsableArguments {
  @Option(help: "Where to store runs. The link 'latest' there points to the last finished run.")
  var runsDirectory = "runs"

  @Option(
    help: """
      The expected outcome, e.g. 'mirrored:lost>0 quorum:longest-unavailability<7.5s': exit code 0 \
      if it is met, 1 if not. By default the scenario's own expectation is used where it applies, \
      and violations beyond it fail the run. 'scenario' uses that expectation alone; \
      'verdict' ignores it.
      """)
  var expect: String?

  @Flag(name: .shortAndLong, help: "Do not show progress.")
  var quiet = false

  @Flag(help: "Print the full report instead of the summary.")
  var verbose = false

  /// The job of a spec, judged as `--expect` says; `scenario` is what its scenario expects.
  func job(_ spec: RunSpec, reproduce: String, scenario: ScenarioExpectation? = nil) throws
    -> RunRequest
  {
    var job = RunRequest(spec, reproduce: reproduce)
    switch expect?.lowercased() {
    case nil: job.scenarioExpectation = scenario
    case "verdict": break
    case "scenario" where scenario?.expectation == nil:
      throw CommandFailure.usage("--expect scenario: the scenario has no expectation")
    case "scenario": job.expectation = scenario?.expectation
    default: job.expectation = try Self.expectation(expect)
    }
    return job
  }

  /// Parses an expectation; nil if there is none.
  static func expectation(_ text: String?) throws -> Expectation? {
    guard let expect = text else { return nil }
    do {
      return try Expectation(parsing: expect)
    } catch {
      throw CommandFailure.usage("--expect: \(error)")
    }
  }
}

/// The command that does a run again: its own arguments without those that only concern output.
struct Reproduction {
  var text: String

  private static let outputOptions: Set<String> = ["--expect", "--runs-directory"]
  private static let outputFlags: Set<String> = ["-q", "--quiet", "--verbose"]

  /// `isPlan` says that the plan is given, so that there is no seed to name; the options `without`
  /// are left out, each with its value.
  init(arguments: [String], isPlan: Bool = false, without: Set<String> = []) {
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
  mutating func add(_ option: String, _ value: String) {
    text += (text.isEmpty ? "" : " ") + "\(option) \(ShellWord.quoted(value))"
  }
}
