import CScripts
import Digests
import Environment
import Features
import Program

extension Procedure {
  package static let scriptName = "migrate.sh"

  /// The shell script that performs the steps.
  package var script: String {
    let body = definitions
    let digest = SHA256Digest.of(Array(body.utf8) + files.flatMap(\.bytes)).description.prefix(16)
    let versions = path.map(\.description).joined(separator: " to ")
    return """
      #!/usr/bin/env bash
      # Moves queues to quorum queues: \(route.rawValue), RabbitMQ \(versions). Written by Stoat.
      # Read runbook.md first. "migrate.sh --help" explains how to run, resume and undo the steps.
      # It needs bash 4.4 or later and RabbitMQ's CLI tools.
      # shellcheck disable=SC2317 # The steps are called by their names.
      set -euo pipefail

      # ---- The steps

      procedure=\(digest)
      \(body)
      \(Self.embedded(stoat_migration_functions()))
      \(Self.embedded(stoat_migration_calls()))
      \(Self.embedded(stoat_migration_driver()))
      # ---- The Erlang that runs in the nodes

      \(Self.printing(stoat_migration_loader(), as: "erlang_loader"))
      \(Self.printing(stoat_migration_modules(), as: "erlang_modules"))
      main "$@"

      """
  }

  private var definitions: String {
    var lines = ["steps=(\(steps.map(\.id).joined(separator: " ")))"] + lists.map(\.line)
    for step in steps {
      let name = step.id.replacing("-", with: "_")
      lines += ["", "title_\(name)() { echo \(ShellWord.quoted(step.title)); }"]
      if !step.before.isEmpty { lines += Self.function("before_" + name, step.before) }
      lines += Self.function("do_" + name, step.commands)
      lines += Self.function("check_" + name, step.check)
      lines += step.wayBack.map { Self.function("undo_" + name, $0) } ?? []
      if let restart = step.restart { lines.append("restart_\(name)() { echo \(restart); }") }
    }
    return lines.map { $0 + "\n" }.joined()
  }

  private static func function(_ name: String, _ lines: [String]) -> [String] {
    lines.isEmpty ? ["\(name)() { :; }"] : ["\(name)() {"] + lines.map { "  " + $0 } + ["}"]
  }

  /// A shell function that prints an asset.
  private static func printing(_ text: UnsafePointer<CChar>, as name: String) -> String {
    "\(name)() {\n  cat <<'ERLANG'\n\(String(cString: text))ERLANG\n}\n"
  }

  /// An asset without its first lines, which are for shellcheck.
  private static func embedded(_ text: UnsafePointer<CChar>) -> String {
    String(cString: text).fields(separatedBy: "\n", omittingEmpty: false).dropFirst(2)
      .joined(separator: "\n")
  }
}
