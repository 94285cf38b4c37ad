import Program

@testable import Nightly

/// Nightly files that are read with a few options of each form.
enum MatrixFiles {
  static let options = [
    MatrixOption("scenario", .single), MatrixOption("nodes", .single),
    MatrixOption("kinds", .single), MatrixOption("system", .single),
    MatrixOption("rabbitmq", .single), MatrixOption("attach", .single),
    MatrixOption("hosts", .single, isPath: true), MatrixOption("net-tick", .single),
    MatrixOption("set", .repeatable), MatrixOption("plant-bug", .repeatable),
    MatrixOption("khepri", .flag), MatrixOption("resend", .flag), MatrixOption("no-resend", .flag),
  ]

  static func file(_ yaml: String) throws -> NightlyFile {
    try NightlyFile(yaml: yaml, path: "/srv/ci/night.yaml")
  }

  /// The arguments of each cell, joined by spaces.
  static func cells(_ yaml: String) throws -> [String] {
    try file(yaml).combinations(options: options).map { $0.arguments.joined(separator: " ") }
  }

  /// Why the file is refused; nil if it is not.
  static func failure(_ yaml: String) -> CommandFailure? {
    do {
      _ = try cells(yaml)
      return nil
    } catch {
      return CommandFailure(error)
    }
  }
}
