import RunFiles
import Program
import Harness
import Judging

/// Summaries and pages of nights repeat recorded results, also those of another program's checkers.
enum ForeignNights {
  /// Warns if a run in the store declares a guarantee that this program cannot check. It reads only
  /// the plans, because other guarantees do not affect a night.
  static func warn(aboutStore store: String) {
    var declared: [Guarantee] = []
    for night in Paths.readableEntries(of: store + "/nights") ?? [] {
      let runs = "\(store)/nights/\(night)/runs"
      for run in Paths.readableEntries(of: runs) ?? [] {
        let extensions = try? RunExtensions(declaredInFile: "\(runs)/\(run)/plan.json")
        declared += extensions?.guarantees ?? []
      }
    }
    let foreign = Guarantee.sortedAdded(among: declared).filter(\.isForeign)
    if foreign.isEmpty { return }
    Terminal.complain(
      "warning: nights are shown as they were recorded; " + ForeignGuarantees.note(about: foreign))
  }
}
