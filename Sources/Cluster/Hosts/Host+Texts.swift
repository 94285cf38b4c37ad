package import Environment

extension CommandHost {
  /// Where something is, for messages: ` on h1`, or nothing for the controller's own machine.
  package var onName: String { name == HostName.controller ? "" : " on \(name)" }
}

extension Host {

  /// How many bytes a file has; nil if there is none.
  package func size(of path: String) async throws(SystemFailure) -> Int? {
    try await files(at: [path]).first.flatMap { $0?.size }
  }

  /// A file's text, at most its first megabyte; nil if it cannot be read.
  package func text(of path: String) async throws(SystemFailure) -> String? {
    try await read(path, from: 0, limit: 1 << 20).map { String(decoding: $0, as: UTF8.self) }
  }

  /// The last lines of a file, for messages; empty if it cannot be read.
  package func lastLines(
    of path: String, count: Int = 5
  ) async throws(SystemFailure) -> [String] {
    let window = 8192
    let size = try await size(of: path) ?? 0
    let bytes = try await read(path, from: max(0, size - window), limit: window) ?? []
    let lines = String(decoding: bytes, as: UTF8.self).textLines.filter { !$0.isEmpty }
    return Array(lines.suffix(count))
  }
}
