import Program
import Store

/// Finds the history in a directory that Jepsen or Maelstrom wrote.
package enum JepsenStore {
  /// Best first. The log comes last, because its order can differ from the history's.
  private static let fileNames = [
    "history.edn", "history.json", "history.jsonl", "history.txt", "jepsen.log",
  ]

  /// The history of a test's directory, or of the latest test in `store` or `store/NAME`.
  ///
  /// Nil if there is none, or if `directory` is a run directory of Stoat's.
  package static func history(in directory: String) -> String? {
    var base = directory
    while base.utf8.count > 1, base.utf8.last == UInt8(ascii: "/") {
      base = String(decoding: base.utf8.dropLast(), as: UTF8.self)
    }
    for candidate in [base, "\(base)/latest", "\(base)/current"] {
      let run = RunDirectory(existing: candidate)
      if Paths.isFile(run.plan) || Paths.isFile(run.history) { return nil }
      let paths = fileNames.flatMap { ["\(candidate)/\($0)", "\(candidate)/\($0).gz"] }
      if let path = paths.first(where: Paths.isFile) { return path }
    }
    return nil
  }
}
