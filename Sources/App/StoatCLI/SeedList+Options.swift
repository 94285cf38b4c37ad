import Planning
import Program
import Environment

extension SeedList {
  /// Throws if `--seed` was given as well.
  static func refuseSeedOption() throws {
    if ProgramArguments.has("--seed") {
      throw CommandFailure.usage("use either --seed or --seeds, not both")
    }
  }
}

extension ProgramArguments {
  /// Whether the command line has this option, as `--name value` or as `--name=value`.
  static func has(_ option: String) -> Bool {
    ofCommand.contains { $0 == option || $0.hasBytePrefix(option + "=") }
  }
}
