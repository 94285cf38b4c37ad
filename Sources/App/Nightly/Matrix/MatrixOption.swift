/// An option of `stoat compare`, as far as a nightly file has to know it.
package struct MatrixOption: Hashable, Sendable {
  /// How it is written on the command line.
  package enum Form: Sendable {
    case flag, single, repeatable
  }

  /// Without its dashes.
  package var name: String
  package var form: Form
  /// Whether its value is always a file or a directory.
  package var isPath: Bool

  package init(_ name: String, _ form: Form, isPath: Bool = false) {
    self.name = name
    self.form = form
    self.isPath = isPath
  }

  /// Why a cell cannot have an option, and what to write instead; nil if it can.
  package static func refusal(of name: String) -> String? {
    switch name {
    case "seed": "all cells run the same seeds: set seeds at the top level of the file"
    case "repeat": "a night runs each seed once: set seeds at the top level of the file"
    case "runs-directory": "runs go to the store: pass --store to stoat nightly"
    case "allow-apps": "a file cannot allow its own commands: pass --allow-apps to stoat nightly"
    case "dry-run": "pass --dry-run to stoat nightly"
    case "one-cluster": "stoat nightly reuses healthy clusters by itself: remove it"
    case "check-liveness": "stoat nightly always checks liveness: remove it"
    case "quiet", "verbose": "it affects only the terminal: remove it"
    default: NightlyFile.keys.contains(name) ? "move it to the top level of the file" : nil
    }
  }
}

// NightlySchemaTests compares these lists with the options that the commands declare.
extension MatrixOption {
  package static let ofCompare =
    options(
      .single,
      [
        "scenario", "mirrors", "sync-mode", "promote-on-failure", "promote-on-shutdown", "queues",
        "load", "rate", "size", "producers", "consumers", "prefetch", "runs-directory", "expect",
        "repeat", "seeds",
      ]) + options(.repeatable, ["set", "app"])
    + options(
      .flag,
      [
        "resend", "no-resend", "auto-ack", "no-auto-ack", "transient", "no-transient", "verbose",
        "failover", "no-failover", "stay-connected", "no-stay-connected",
        "no-control", "check-liveness", "one-cluster", "allow-apps",
      ]) + shared

  package static let ofExplore =
    options(.single, ["runs", "jobs", "verify-on"])
    + options(.flag, ["until-found", "shrink", "json"])
    + options(.single, isPath: true, ["corpus", "runs-directory"]) + shared

  private static let shared =
    options(
      .single,
      [
        "seed", "kinds", "nodes", "partition-handling", "net-tick", "group-size", "workload",
        "boot-deadline", "like", "system", "attach", "attach-name", "client", "rabbitmq",
        "upgrade-to", "net-octet", "cuts", "host", "budget", "disrupt",
      ])
    + options(
      .repeatable, ["require", "not-require", "policy", "queue-arg", "plugin", "plant-bug"])
    + options(.repeatable, isPath: true, ["rabbitmq-conf", "identity"])
    + options(
      .single, isPath: true,
      [
        "advanced-config", "definitions", "attach-file", "attach-ca", "attach-certificate",
        "attach-key", "rabbitmq-home", "hosts", "ssh-config", "faults",
      ])
    + options(
      .flag,
      [
        "khepri", "keep-data", "keep-remote", "accept-new-host-keys", "quiet", "allow-in-use",
        "dry-run",
      ])

  private static func options(_ form: Form, isPath: Bool = false, _ names: [String]) -> [Self] {
    names.map { MatrixOption($0, form, isPath: isPath) }
  }
}
