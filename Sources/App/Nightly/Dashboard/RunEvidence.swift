import Program
import Environment
import Report

/// The report and the node logs of a run, as far as they exist.
struct RunEvidence {
  private struct NodeLogs {
    var node: String
    var paths: [String]
  }

  private let report: String?
  private let nodes: [NodeLogs]
  /// Whether the logs are those of a cluster that other runs used too.
  private let areLogsShared: Bool

  /// `run` and `cluster` are directories, relative to `base`, the directory of the page. The logs
  /// of a shared cluster stand in if the run has none.
  init(run: String?, cluster: String?, base: String) {
    let page: String? = run.map { $0 + "/report.html" }
    report = page.flatMap { Paths.isFile(base + "/" + $0) ? $0 : nil }
    let own = Self.logs(in: run, base: base)
    nodes = own.isEmpty ? Self.logs(in: cluster, base: base) : own
    areLogsShared = own.isEmpty
  }

  private static func logs(in directory: String?, base: String) -> [NodeLogs] {
    guard let directory else { return [] }
    var found: [NodeLogs] = []
    for node in Paths.readableEntries(of: "\(base)/\(directory)/nodes") ?? [] {
      let folder = "\(directory)/nodes/\(node)/logs/"
      let names = Paths.readableEntries(of: base + "/" + folder) ?? []
      // A crash dump holds a node's memory, so it is neither served nor linked.
      let logs: [String] = names.filter { SiteLayout.isLog($0) }
      let paths = logs.map { folder + $0 }.filter { Paths.isFile(base + "/" + $0) }
      if !paths.isEmpty { found.append(NodeLogs(node: node, paths: paths)) }
    }
    return found
  }

  /// Empty if there is no report.
  var reportLink: Markup {
    guard let report else { return Markup() }
    return DashboardPage.link("Report", to: report)
  }

  /// A line of links per node; empty if there are no logs.
  var logList: Markup {
    if nodes.isEmpty { return Markup() }
    let items = nodes.map { logs -> Markup in
      let links = logs.paths.map { DashboardPage.link($0.lastPathName, to: $0) }
      let name: String = logs.node + ": "
      return Markup.tag("li", [:], Markup(name), Markup(joining: links, separator: ", "))
    }
    return Markup.tag("ul", ["class": "logs"], joining: items)
  }

  /// The links for a row of a table, with the logs folded.
  var folded: Markup {
    if nodes.isEmpty { return reportLink }
    let title: String = areLogsShared ? "Node logs (shared cluster)" : "Node logs"
    let summary = Markup.tag("summary", [:], Markup(title))
    return reportLink + Markup.tag("details", [:], summary, logList)
  }
}
