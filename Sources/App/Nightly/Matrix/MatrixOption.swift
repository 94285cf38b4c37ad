import Exploration
import Requests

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
  /// With those that a night refuses.
  package static let ofCompare =
    OptionReader<ComparisonInput>.all.map(\.option)
    + options(.single, ["runs-directory", "repeat", "seeds", "seed", "budget"])
    + options(
      .flag, ["verbose", "quiet", "check-liveness", "one-cluster", "allow-apps", "dry-run"])

  package static let ofExplore =
    OptionReader<SearchInput>.all.map(\.option) + options(.single, ["budget"])
    + options(.flag, ["until-found", "shrink", "json", "quiet"])
    + options(.single, isPath: true, ["corpus", "runs-directory"])

  private static func options(_ form: Form, isPath: Bool = false, _ names: [String]) -> [Self] {
    names.map { MatrixOption($0, form, isPath: isPath) }
  }
}
