import Program
package import Exploration
package import Requests

extension NightExploration {
  /// The search that the `explore` entry of a file asks for, checked like `stoat explore`; nil if
  /// the file has none.
  package static func resolve(
    in file: NightlyFile, isDryRun: Bool, notices: Notices,
    observe: @escaping @Sendable (Explorer.Event) -> Void
  ) async throws -> NightExploration? {
    guard let entry = file.explore else { return nil }
    let assignments = try file.assignments(of: entry, options: MatrixOption.ofExplore)
    var settings: SearchSettings
    do {
      settings = try await SearchInput(assignments).settings(isDryRun: isDryRun, notices: notices)
    } catch {
      let failure = CommandFailure(error)
      throw file.failure(
        at: entry.line, "explore: " + Passwords.hidden(in: failure.message),
        status: failure.status == ExitStatus.unavailable ? failure.status : ExitStatus.corrupt)
    }
    settings.budget = entry.budget
    let options = entry.options.map { Cell.Setting($0.name, $0.shown) }
    return NightExploration(settings, options: options, observe: observe)
  }
}
