import Program
import Environment
import Hosts

/// Slurm's client commands.
package struct Slurm: Sendable {
  private static let timeout = Duration.seconds(120)

  private let options: [String]
  private let environment: [String: String]
  private let sbatch: String
  private let squeue: String
  private let scancel: String

  /// Finds the commands in `PATH`. Every job gets `options` and, as usual, the environment, which
  /// is that of this process by default.
  package init(options: [String], environment: [String: String]? = nil) throws {
    let environment = environment ?? LocalHost.environment
    func find(_ name: String) throws -> String {
      let paths = (environment["PATH"] ?? "").fields(separatedBy: ":").map { "\($0)/\(name)" }
      guard let path = paths.first(where: { LocalHost().isExecutable($0) }) else {
        throw CommandFailure(
          ExitStatus.unavailable,
          "--slurm needs \(name), which is not in PATH; run this on a submit host of the cluster")
      }
      return path
    }
    sbatch = try find("sbatch")
    squeue = try find("squeue")
    scancel = try find("scancel")
    self.options = options
    self.environment = environment
  }

  /// The option that makes the other commands ask the cluster to which sbatch submits.
  private var clusters: [String] {
    var chosen = environment["SBATCH_CLUSTERS"]
    for (index, option) in options.enumerated() {
      if ["-M", "--cluster", "--clusters"].contains(option) {
        chosen = options.dropFirst(index + 1).first
      } else if let prefix = ["--clusters=", "--cluster=", "-M"].first(where: option.hasPrefix) {
        chosen = String(option.dropFirst(prefix.count))
      }
    }
    return chosen.map { ["--clusters=" + $0] } ?? []
  }

  /// The IDs of the jobs with this name that have not ended.
  func activeJobs(named name: String) async throws -> [String] {
    let output = try await run(
      squeue, clusters + ["--all", "--noheader", "--name=\(name)", "--format=%F"])
    return Set(output.fields(separatedBy: "\n").filter { !$0.hasPrefix("CLUSTER:") }).sorted()
  }

  /// Returns the job's ID. `required` comes last, so it overrides the user's options.
  func submit(_ script: String, with required: [String]) async throws -> String {
    let output = try await run(sbatch, options + required + ["--parsable", script])
    // The last line is `ID` or `ID;CLUSTER`.
    let line = output.fields(separatedBy: "\n").last ?? ""
    let id = String(line.prefix { $0 != ";" })
    guard UInt64(id) != nil else {
      throw CommandFailure(
        ExitStatus.failure, "sbatch printed no job ID for \(script); check --sbatch-option")
    }
    return id
  }

  func cancel(_ job: String) async throws {
    _ = try await run(scancel, clusters + [job])
  }

  private func run(_ program: String, _ arguments: [String]) async throws -> String {
    let result = try await LocalHost().run(
      Command(program, arguments, environment: environment), timeout: Self.timeout)
    guard result.succeeded else {
      let reason = result.errors.fields(separatedBy: "\n").prefix(5).joined(separator: "; ")
      throw CommandFailure(
        ExitStatus.unavailable, "\(program.lastPathName) failed (\(result.ending)): \(reason)")
    }
    return result.output
  }

}
