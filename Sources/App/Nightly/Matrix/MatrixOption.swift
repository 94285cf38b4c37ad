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
    case "one-cluster": "stoat nightly reuses healthy clusters by itself: remove it"
    case "check-liveness": "stoat nightly always checks liveness: remove it"
    case "quiet", "verbose": "it affects only the terminal: remove it"
    default: NightlyFile.keys.contains(name) ? "move it to the top level of the file" : nil
    }
  }
}
