import CanonicalJSON
import Store

/// summary.md, summary.json and junit.xml in a night's directory.
package enum SummaryFiles {
  package static let markdown = "summary.md"
  package static let json = "summary.json"
  package static let junit = "junit.xml"

  /// Replaces each file atomically.
  package static func write(_ summary: NightSummary, in store: NightStore) throws {
    let directory = store.directory(of: summary.night.plan.id)
    let files: [(name: String, text: String)] = [
      (json, summary.json.text(pretty: true)), (junit, summary.junit), (markdown, summary.markdown),
    ]
    for file in files {
      try SmallFile.replace("\(directory)/\(file.name)", with: Array(file.text.utf8))
    }
  }
}
