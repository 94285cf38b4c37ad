import Judging
import Program
import Report
import Store

extension SummaryFooter {
  /// The footer for the run, bundle or history at `path`. Paths below the working directory are
  /// shown relative to it.
  package init(about path: String, exitCode: Int32?) {
    self.init()
    let here = Paths.absolute("")
    let relative = path.hasPrefix(here) ? String(path.dropFirst(here.count)) : path
    let shown = relative.isEmpty || relative.hasPrefix("-") ? path : relative
    let page = RunDirectory(existing: shown).page
    self.exitCode = exitCode
    // As it was called, so that it can be typed again.
    program = ShellWord.quoted(Readable.printable(CommandLine.arguments.first ?? "stoat"))
    argument = StreamSpool.isStream(path) ? nil : ShellWord.quoted(shown)
    report = Paths.isFile(page) ? page : nil
  }
}
