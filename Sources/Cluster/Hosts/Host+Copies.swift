package import Environment

extension Host {
  /// How much of a file is carried at a time.
  private var pieceSize: Int { 1 << 20 }

  /// Writes a file in place of an earlier one, with these permissions.
  package func write(
    _ text: String, to path: String, mode: UInt32
  ) async throws(SystemFailure) {
    try await write(FilePiece(path: path, bytes: Array(text.utf8), mode: mode))
  }

  /// Copies a file of this host, of any size, to a path of another one: the whole file with its
  /// permissions, or nothing. Of a file to which others append, what was there at the beginning is
  /// taken. Returns how many bytes that were.
  @discardableResult
  package func copy(
    _ path: String, to other: any Host, at newPath: String
  ) async throws(SystemFailure) -> Int {
    guard let whole = try await sum(of: path) else {
      throw SystemFailure(.unavailable, "\(path)\(onName) is not a readable file")
    }
    var piece = FilePiece(
      path: newPath, writer: .random(in: 0 ... .max), start: 0, bytes: [], whole: nil)
    do throws(SystemFailure) {
      repeat {
        let size = min(pieceSize, whole.size - piece.start)
        piece.bytes = try await read(path, from: piece.start, limit: size) ?? []
        guard piece.bytes.count == size else {
          throw SystemFailure(.failed, "\(path)\(onName) was truncated while it was being copied")
        }
        piece.whole = piece.start + size == whole.size ? whole : nil
        try await other.write(piece)
        piece.start += size
      } while piece.start < whole.size
    } catch {
      try? await other.remove(piece.partPath)
      throw error
    }
    return whole.size
  }
}
