import Program
import CanonicalJSON
import Environment
import Glibc
import Hosts
import NIOHTTP1
import Report
import Store

/// Answers requests from the files of a store or a runs directory. It never writes to them.
struct ServedSite: Sendable {
  /// Absolute, without symbolic links.
  private let root: String

  init(directory: String) throws {
    guard let root = LocalHost().resolvedPath(directory), Paths.isDirectory(root) else {
      throw CommandFailure.usage(
        "\(directory): no such directory; name a store of stoat nightly or a directory of runs")
    }
    if NightStore.isStore(root) { _ = try NightStore(existing: root) }
    self.root = root
  }

  /// Blocks while it reads from the disk.
  func response(to request: HTTPRequestHead) -> SiteResponse {
    // An empty directory becomes a store when its first night starts.
    let layout: SiteLayout = NightStore.isStore(root) ? .store : .runs
    do {
      let found = try response(to: SiteRoute(request, layout: layout), layout: layout)
      return found ?? Self.refusal(.notFound)
    } catch {
      return SiteResponse(.internalServerError, message: CommandFailure(error).message)
    }
  }

  private func response(to route: SiteRoute, layout: SiteLayout) throws -> SiteResponse? {
    switch route {
    case .index:
      if let stored = try file(["index.html"], layout: layout) { return stored }
      let page = try layout == .store ? Self.firstPage : Dashboard.page(ofRunsIn: root)
      return SiteResponse(type: SiteResponse.html, bytes: Array(page.utf8))
    case .progress:
      return SiteResponse(type: SiteResponse.json, bytes: try progress(layout).json.bytes())
    case .asset(let name):
      // A store's pages need the assets of the version that wrote them.
      if let stored = try file(["assets", name], layout: layout) { return stored }
      return Dashboard.asset(named: name).map { SiteResponse(type: $0.type, bytes: $0.bytes) }
    case .file(let names): return try file(names, layout: layout)
    case .redirect(let location):
      var response = SiteResponse(.found, message: location)
      response.location = location
      return response
    case .noContent: return SiteResponse(.noContent, type: SiteResponse.plainText, bytes: [])
    case .refused(let status): return Self.refusal(status)
    }
  }

  private func progress(_ layout: SiteLayout) throws -> SiteProgress {
    if layout == .runs { return try SiteProgress(ofRunsIn: root) }
    return try SiteProgress(of: NightStore(existing: root))
  }

  /// Nil unless the path leads, after all symbolic links, to a regular file that `layout` allows.
  private func file(_ names: [String], layout: SiteLayout) throws -> SiteResponse? {
    var status = stat()
    guard let path = LocalHost().resolvedPath(root + "/" + names.joined(separator: "/")),
      let inside = path.removingBytePrefix(root + "/"),
      layout.allows(inside.fields(separatedBy: "/")),
      lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG
    else { return nil }
    // The name of the file itself decides, so that no link can make a page of a log.
    var response = try SiteResponse(file: OpenFile.reading(path), type: Self.mediaType(of: path))
    response.hasInlineScripts = path.lastPathName == "report.html"
    return response
  }

  private static func mediaType(of path: String) -> String {
    switch path.cut(atLast: ".")?.after ?? "" {
    case "html": SiteResponse.html
    case "json": SiteResponse.json
    case "css": "text/css; charset=utf-8"
    case "js": "text/javascript; charset=utf-8"
    default: SiteResponse.plainText
    }
  }

  /// The index of a store that has none yet. Its script shows the progress.
  private static var firstPage: String {
    let advice =
      "The dashboard appears here when the first night has ended. If none is running, start one "
      + "with stoat nightly."
    let heading = Markup.tag("h1", [:], Markup("No night has ended yet"))
    return DashboardPage.text(title: "Stoat nightly", [heading, DashboardPage.paragraph(advice)])
  }

  private static func refusal(_ status: HTTPResponseStatus) -> SiteResponse {
    let message: String
    switch status {
    case .misdirectedRequest: message = "The host must be localhost, 127.0.0.1 or [::1]."
    case .methodNotAllowed: message = "Only GET and HEAD are allowed."
    case .badRequest: message = "Invalid path."
    default: message = "Not found. Only pages, summaries, reports and logs are served."
    }
    return SiteResponse(status, message: message)
  }
}
