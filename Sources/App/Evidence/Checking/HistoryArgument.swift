import Program
import RunFiles
import Environment
import Store

/// What `check` and `export` were given: a run directory, a bundle, a history file, a Jepsen
/// store directory or a stream.
package struct HistoryArgument: Sendable {
  /// The path to print: as it was given, or that of the history in a Jepsen store directory.
  package let name: String
  /// Where the run or history is. For a bundle this is a scratch directory.
  package let location: String
  /// Whether `location` is a run directory.
  package let isRun: Bool

  /// Unpacks a bundle. A stream is left unread, since it can be read only once.
  package init(_ given: String, acceptsRehearsal: Bool = false) throws {
    let path = (Paths.isDirectory(given) ? JepsenStore.history(in: given) : nil) ?? given
    name = path
    if StreamSpool.isStream(path) {
      location = path
      isRun = false
    } else {
      let opened = try BundleAccess.open(
        path, accepting: acceptsRehearsal ? [.run, .rehearsal] : [.run])
      location = opened
      isRun = Paths.isDirectory(opened)
    }
  }

  package var isBundle: Bool { location != name }

  /// Where `--explain` writes. A bundle's scratch directory and /dev are no places for that.
  var explanationDirectory: String {
    if isRun, !isBundle { return "\(name)/explained" }
    if StreamSpool.isStandardInput(name) { return "stdin.explained" }
    let isDescriptor = name.hasBytePrefix("/dev/fd/") || name.hasBytePrefix("/proc/self/fd/")
    return "\(isDescriptor ? name.lastPathName : name).explained"
  }

  /// A path or message with the bundle's name in place of its scratch directory.
  package func naming(_ text: String) -> String {
    isBundle ? text.replacing(location, with: name) : text
  }
}
