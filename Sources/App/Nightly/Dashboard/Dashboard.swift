import CScripts
import Report
import Store

/// The static site of a store: `index.html`, and a page for each night.
package enum Dashboard {
  /// The number of nights in the grid and the trends.
  package static let nightsShown = 30

  /// Writes the index, and the pages of those recent nights that have `changed`. Both lists of
  /// nights are oldest first. `all` has every night of the store, if there are earlier ones.
  package static func write(
    recent: [NightSummary], earlier: [NightID], changed: [NightID], all: [Night]? = nil,
    in store: NightStore
  ) throws {
    for summary in recent where changed.contains(summary.night.plan.id) {
      try writePages(of: summary, in: store)
    }
    try write(IndexPage(recent: recent, earlier: earlier, all: all).text, in: store.path)
  }

  /// Writes a night's page with its own assets, so that the directory can be copied on its own.
  package static func writePages(of summary: NightSummary, in store: NightStore) throws {
    let directory = store.directory(of: summary.night.plan.id)
    try write(NightPage(summary, directory: directory).text, in: directory)
  }

  /// A file of `assets/`, with its media type.
  package static func asset(named name: String) -> (type: String, bytes: [UInt8])? {
    switch name {
    case DashboardPage.style:
      let text = ReportStyle.rules.source + String(cString: stoat_dashboard_style())
      return ("text/css; charset=utf-8", Array(text.utf8))
    case DashboardPage.script:
      let text = String(cString: stoat_dashboard_script())
      return ("text/javascript; charset=utf-8", Array(text.utf8))
    default: return nil
    }
  }

  /// The index of an ordinary runs directory. It expects the assets under `assets/`.
  package static func page(ofRunsIn directory: String) throws -> String {
    try RunListPage(directory: directory).text
  }

  private static func write(_ page: String, in directory: String) throws {
    try RunDirectory.makeDirectories(directory + "/assets")
    for name in [DashboardPage.style, DashboardPage.script] {
      guard let bytes = asset(named: name)?.bytes else { continue }
      try update("\(directory)/assets/\(name)", to: bytes)
    }
    try update(directory + "/index.html", to: Array(page.utf8))
  }

  /// Reading is cheaper than the two flushes of a replacement.
  private static func update(_ path: String, to bytes: [UInt8]) throws {
    let stored = try? SmallFile.read(path)
    if stored != bytes { try SmallFile.replace(path, with: bytes) }
  }
}
