import Hosts
import Program
import Environment
package import Judging
import Store

/// The paths by which a page about several runs links to each of them.
package struct RunLinks {
  /// The canonical directory of the page; nil if it is not known where the page will be stored.
  private let base: String?

  /// For a page at this path.
  package init(page: String?) {
    base = page.map { path -> String in
      guard let parts = path.cut(atLast: "/") else { return Self.canonical(".") }
      return Self.canonical(parts.before + "/")
    }
  }

  /// For a page on standard output, which may be redirected to an HTML file.
  package static var onStandardOutput: RunLinks {
    let file = canonical("/proc/self/fd/1")
    let isPage = [".html", ".htm"].contains { file.lowercased().hasSuffix($0) }
    return RunLinks(page: isPage ? file : nil)
  }

  /// By run directory: its report.html, or else the directory or bundle itself.
  package func paths(to results: [CompareResult]) -> [String: String] {
    var paths: [String: String] = [:]
    for result in results {
      let run = result.run.identity.directory
      let page = RunDirectory(existing: run).page
      paths[run] = path(to: Paths.isFile(page) ? page : run)
    }
    return paths
  }

  /// Without a base, paths count from the working directory, and an absolute path outside it stays
  /// absolute.
  private func path(to target: String) -> String {
    let origin = (base ?? Self.canonical(".")).fields(separatedBy: "/")
    let names = Self.canonical(target).fields(separatedBy: "/")
    let shared = zip(origin, names).prefix { $0.0 == $0.1 }.count
    if base == nil, target.hasBytePrefix("/"), shared < origin.count {
      return "/" + names.joined(separator: "/")
    }
    let steps = [String](repeating: "..", count: origin.count - shared) + Array(names[shared...])
    return steps.isEmpty ? "." : steps.joined(separator: "/")
  }

  /// The absolute path without symbolic links; `path` itself if it does not exist.
  package static func canonical(_ path: String) -> String {
    LocalHost().resolvedPath(path) ?? path
  }
}
