import Hosts

/// The files of this project, as they lay when the tests were compiled.
package enum ProjectFiles {
  /// There is no such file.
  package struct Missing: Error {
    var path: String
  }

  /// The root of the project.
  package static let root = #filePath.split(separator: "/").dropLast(4).map { "/\($0)" }.joined()

  /// The text of a file, by its path from the root of the project.
  package static func text(_ path: String) throws -> String {
    guard let text = LocalHost().readText("\(root)/\(path)") else { throw Missing(path: path) }
    return text
  }

  /// The names of what is in a directory, in order.
  package static func names(in path: String) -> [String] {
    LocalHost().directoryEntries("\(root)/\(path)").sorted()
  }
}
