import Foundation

/// The text of a file, by its path from the root of the package.
func checkoutFile(_ path: String) throws -> String {
  let root = (0..<3).reduce(URL(filePath: #filePath)) { url, _ in url.deletingLastPathComponent() }
  return try String(contentsOf: root.appending(path: path), encoding: .utf8)
}
