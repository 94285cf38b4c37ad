import Program
import CanonicalJSON
package import Harness
import Store

extension HistoryCheck {
  /// The guarantees that the run declares and this program has no checker for. Only results.json
  /// names those that were not required; a check does not depend on it being readable.
  package var foreignGuarantees: [Guarantee] {
    guard let plan else { return [] }
    let results = directory.results
    let recorded: [Guarantee] = (try? RunExtensions(declaredInFile: results))?.guarantees ?? []
    return Guarantee.sortedAdded(among: plan.addedGuarantees + recorded).filter(\.isForeign)
  }
}

extension RunExtensions {
  /// What a plan.json or results.json declares; nothing if there is no such file.
  package init(declaredInFile file: String) throws {
    guard Paths.isFile(file) else {
      self.init()
      return
    }
    let text = String(decoding: try SmallFile.read(file), as: UTF8.self)
    try self.init(declaredIn: JSONReader(JSONValue(parsing: text), path: "file"))
  }
}
