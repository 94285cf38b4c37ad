import ArgumentParser
import Campaign
import CanonicalJSON
import Harness
import Judging
import Report
import Workloads

/// The options about what comes out.
struct OutputArguments: ParsableArguments {
  @Option(help: "Where the run's directory is made.")
  var runsDirectory = "runs"

  @Option(
    help: """
      The outcome that is expected, e.g. 'mirrored:lost>0 quorum:valid', or 'scenario' for what \
      the scenario itself expects: exit code 0 if it came out so, 1 if not. Without it the exit \
      code is that of the verdict, and 0 if all that keeps it from being valid is what the \
      scenario expects; 'verdict': that of the verdict in any case.
      """)
  var expect: String?

  @Flag(name: .shortAndLong, help: "No progress.")
  var quiet = false

  /// The job of a spec, judged as `--expect` says; `scenario` is what its scenario expects.
  func job(_ spec: RunSpec, reproduce: String, scenario: String? = nil) throws -> Job {
    var job = Job(spec, reproduce: reproduce)
    switch expect {
    case nil: job.scenarioExpectation = try Self.expectation(scenario)
    case "verdict": break
    case "scenario" where scenario == nil:
      throw CommandFailure(ExitStatus.usage, "--expect scenario: the schedule expects nothing")
    case "scenario": job.expectation = try Self.expectation(scenario)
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
      throw CommandFailure(ExitStatus.usage, "--expect: \(error)")
    }
  }
}

/// What `--set` takes, for help.
let parameterHelp = WorkloadCatalogue.all.map { workload in
  let lines = workload.parameters.map { "  \($0.name)=\($0.defaultValue)  \($0.help)" }
  return "\(workload.name): \(workload.summary)\n" + lines.joined(separator: "\n")
}.joined(separator: "\n")

/// The command that does a run again: its own arguments without those that only concern output.
struct Reproduction {
  var text: String

  private static let outputOptions: Set<String> = ["--expect", "--runs-directory"]

  /// `isPlan` says that the plan is given, so that there is no seed to name; the options `without`
  /// are left out, each with its value.
  init(arguments: [String], isPlan: Bool = false, without: Set<String> = []) {
    let outputOptions = Self.outputOptions.union(without)
    var kept: [String] = []
    var skipNext = false
    for argument in arguments {
      if skipNext {
        skipNext = false
        continue
      }
      if outputOptions.contains(argument) {
        skipNext = true
        continue
      }
      let name = argument.split(separator: "=").first.map(String.init) ?? argument
      if outputOptions.contains(name) || argument == "-q" || argument == "--quiet" { continue }
      kept.append(Self.quoted(Passwords.hidden(inArgument: argument)))
    }
    if !isPlan, !arguments.contains(where: { $0.hasPrefix("--seed") }) { kept += ["--seed", "1"] }
    text = kept.joined(separator: " ")
  }

  /// Adds an option with its value.
  mutating func add(_ option: String, _ value: String) {
    text += (text.isEmpty ? "" : " ") + "\(option) \(Self.quoted(value))"
  }

  private static func quoted(_ argument: String) -> String {
    let plain = argument.unicodeScalars.allSatisfy {
      ("a"..."z").contains($0) || ("A"..."Z").contains($0) || ("0"..."9").contains($0)
        || "-_=.,:/@%+".unicodeScalars.contains($0)
    }
    if plain, !argument.isEmpty { return argument }
    return "'"
      + argument.split(separator: "'", omittingEmptySubsequences: false)
      .joined(separator: "'\\''") + "'"
  }
}
