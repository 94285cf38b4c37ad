import Program
import Exploration
import Nightly

extension NightExploration {
  /// The search that the `explore` entry of a file asks for, checked like `stoat explore`; nil if
  /// the file has none.
  static func resolve(in file: NightlyFile, isQuiet: Bool) async throws -> NightExploration? {
    guard let entry = file.explore else { return nil }
    let arguments = try file.arguments(of: entry, options: MatrixOption.ofExplore)
    var settings: SearchSettings
    do {
      settings = try await Explore.ofCell(arguments).searchSettings()
    } catch {
      let failure = CommandFailure(error)
      throw file.failure(
        at: entry.line, "explore: " + Passwords.hidden(in: failure.message),
        status: failure.status == ExitStatus.unavailable ? failure.status : ExitStatus.corrupt)
    }
    settings.budget = entry.budget
    let console = ExplorationConsole(isQuiet: isQuiet)
    let options = entry.options.map { Cell.Setting($0.name, $0.shown) }
    return NightExploration(settings, options: options) { console.show($0) }
  }
}
