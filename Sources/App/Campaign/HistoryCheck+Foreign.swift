import CanonicalJSON
package import Harness
import Store

extension HistoryCheck {
  /// The guarantees that the run declares and this program has no checker for. Only results.json
  /// names those that were not required; a check does not depend on it being readable.
  package var foreignGuarantees: [Guarantee] {
    guard let plan else { return [] }
    let recorded: [Guarantee] = (try? recordedExtensions())?.guarantees ?? []
    return Guarantee.sortedAdded(among: plan.addedGuarantees + recorded).filter(\.isForeign)
  }

  private func recordedExtensions() throws -> RunExtensions {
    let file = RunDirectory(existing: path).results
    guard Paths.isFile(file) else { return RunExtensions() }
    let text = String(decoding: try SmallFile.read(file), as: UTF8.self)
    return try RunExtensions(declaredIn: JSONReader(JSONValue(parsing: text), path: "results"))
  }
}
