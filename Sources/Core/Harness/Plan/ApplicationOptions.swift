package import CanonicalJSON

/// What surrounds the programs of an application: other commands, and how the programs are judged.
package struct ApplicationOptions: Hashable, Sendable, JSONRecord {
  /// Shell commands that run to their end before the programs start.
  package var setup: [String] = []
  /// Shell commands that run beside the programs, and are not judged.
  package var helpers: [String] = []
  /// Shell commands that drive the programs, and are stopped before them.
  package var generators: [String] = []
  /// Shell commands that run after the programs, and whose exit codes count.
  package var checks: [String] = []
  /// Picks the IDs of accepted work from the output of the commands.
  package var promisedPattern: String?
  /// Each must pick every promised ID once.
  package var completedPatterns: [String] = []
  /// Whether each program starts only once the previous one uses a queue.
  package var startsInOrder = false
  /// The findings that do not fail a run, in their `canonical` form.
  package var accepted: [String] = []

  package init() {}

  package var commands: [String] { setup + helpers + generators + checks }

  /// The earliest version of the plan that can store them.
  var version: Int {
    let findings = accepted.map { Self.parts(ofAccepted: $0).finding }
    if promisedPattern != nil || findings.contains(where: Self.workFindings.contains) { return 4 }
    return generators.isEmpty && accepted.allSatisfy(Self.firstAcceptableFindings.contains) ? 2 : 3
  }

  /// These options with each one replaced that `other` sets.
  package func overridden(by other: ApplicationOptions) -> ApplicationOptions {
    var merged = self
    if !other.setup.isEmpty { merged.setup = other.setup }
    if !other.helpers.isEmpty { merged.helpers = other.helpers }
    if !other.generators.isEmpty { merged.generators = other.generators }
    if !other.checks.isEmpty { merged.checks = other.checks }
    merged.promisedPattern = other.promisedPattern ?? promisedPattern
    if !other.completedPatterns.isEmpty { merged.completedPatterns = other.completedPatterns }
    if !other.accepted.isEmpty { merged.accepted = other.accepted }
    if other.startsInOrder { merged.startsInOrder = true }
    return merged
  }

  package static let codec = JSONCodec<Self>.object(isStrict: true) { field in
    let finding = JSONCodec.string.requiring("a finding that can be accepted") {
      canonical(accepted: $0) == $0
    }
    var options = Self()
    options.setup = try field("setup", \.setup, .list(.string))
    options.helpers = try field("helpers", \.helpers, .list(.string))
    options.generators = try field("generators", \.generators, .list(.string), omitting: [])
    options.checks = try field("checks", \.checks, .list(.string))
    options.promisedPattern = try field(
      "promised_id", \.promisedPattern, .optional(.string), omitting: nil)
    options.completedPatterns = try field(
      "completed_id", \.completedPatterns, .list(.string), omitting: [])
    options.startsInOrder = try field("start_in_order", \.startsInOrder, .bool)
    options.accepted = try field("accepted", \.accepted, .list(finding))
    return options
  }
}
