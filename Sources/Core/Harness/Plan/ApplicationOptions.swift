package import CanonicalJSON

/// What surrounds the programs of an application: other commands, and how the programs are judged.
package struct ApplicationOptions: Hashable, Sendable, JSONRecord {
  /// The findings that can be intended.
  package static let acceptableFindings = [
    "discarded", "expired", "delivery-limit", "dead-letter-unroutable", "returned-never-resent",
    "unroutable", "declares-classic",
  ]

  /// Shell commands that run to their end before the programs start.
  package var setup: [String] = []
  /// Shell commands that run beside the programs, and are not judged.
  package var helpers: [String] = []
  /// Shell commands that run after the programs, and whose exit codes count.
  package var checks: [String] = []
  /// Whether each program starts only once the previous one uses a queue.
  package var startsInOrder = false
  /// Those of `acceptableFindings` that do not fail a run.
  package var accepted: [String] = []

  package init() {}

  package var commands: [String] { setup + helpers + checks }

  /// These options with each one replaced that `other` sets.
  package func overridden(by other: ApplicationOptions) -> ApplicationOptions {
    var merged = self
    if !other.setup.isEmpty { merged.setup = other.setup }
    if !other.helpers.isEmpty { merged.helpers = other.helpers }
    if !other.checks.isEmpty { merged.checks = other.checks }
    if !other.accepted.isEmpty { merged.accepted = other.accepted }
    if other.startsInOrder { merged.startsInOrder = true }
    return merged
  }

  package static let codec = JSONCodec<Self>.object(isStrict: true) { field in
    let finding = JSONCodec.string.requiring("a finding that can be accepted") {
      acceptableFindings.contains($0)
    }
    var options = Self()
    options.setup = try field("setup", \.setup, .list(.string))
    options.helpers = try field("helpers", \.helpers, .list(.string))
    options.checks = try field("checks", \.checks, .list(.string))
    options.startsInOrder = try field("start_in_order", \.startsInOrder, .bool)
    options.accepted = try field("accepted", \.accepted, .list(finding))
    return options
  }
}
