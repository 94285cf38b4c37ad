package import Environment
import Glibc

extension LocalHost {
  private static let sumStep = 1 << 20

  /// Writes a piece of a file; with the last one the file gets its name, if it is whole.
  package func write(_ piece: FilePiece) async throws(SystemFailure) {
    try await onOwnThread { () throws(SystemFailure) in try writeNow(piece) }
  }

  /// What a file holds now; nil if it cannot be read.
  package func sum(of path: String) async -> FileSum? {
    await onOwnThread { sumNow(of: path) }
  }

  /// Writes a piece, and blocks until it is done.
  package func writeNow(_ piece: FilePiece) throws(SystemFailure) {
    let part = piece.partPath
    let flags = O_RDWR | O_CLOEXEC | (piece.start == 0 ? O_CREAT | O_TRUNC : 0)
    let descriptor = open(part, flags, 0o600)
    guard descriptor >= 0 else {
      // The last piece may come twice, if the answer to the first time was lost.
      if errno == ENOENT, let whole = piece.whole, sumNow(of: piece.path) == whole { return }
      throw fileFailure("create", part)
    }
    defer { close(descriptor) }
    do throws(SystemFailure) {
      try write(piece.bytes, to: descriptor, at: piece.start, part)
      guard let whole = piece.whole else { return }
      try publish(descriptor, part, as: piece.path, whole)
    } catch {
      unlink(part)
      throw error
    }
  }

  private func write(
    _ bytes: [UInt8], to descriptor: Int32, at start: Int, _ path: String
  ) throws(SystemFailure) {
    var done = 0
    while done < bytes.count {
      let count = bytes[done...].withUnsafeBytes {
        pwrite(descriptor, $0.baseAddress, $0.count, off_t(start + done))
      }
      if count < 0 && errno == EINTR { continue }
      guard count > 0 else { throw fileFailure("write", path) }
      done += count
    }
  }

  private func publish(
    _ descriptor: Int32, _ part: String, as path: String, _ whole: FileSum
  ) throws(SystemFailure) {
    guard fchmod(descriptor, whole.mode) == 0 else { throw fileFailure("set the mode of", part) }
    guard sum(descriptor) == whole else {
      throw SystemFailure(
        .failed,
        "\(path) was not written: checksum mismatch, so the file changed during the transfer. "
          + "Retry when nothing is writing to it.")
    }
    guard fsync(descriptor) == 0 else { throw fileFailure("write", part) }
    guard rename(part, path) == 0 else { throw fileFailure("create", path) }
  }

  private func sumNow(of path: String) -> FileSum? {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    return sum(descriptor)
  }

  /// As long as the file was at the beginning: others may append to it.
  private func sum(_ descriptor: Int32) -> FileSum? {
    var information = stat()
    guard fstat(descriptor, &information) == 0, information.st_mode & S_IFMT == S_IFREG else {
      return nil
    }
    var sum = FileSum([], mode: information.st_mode & 0o7777)
    while sum.size < Int(information.st_size) {
      let size = min(Self.sumStep, Int(information.st_size) - sum.size)
      let (bytes, _) = readChunk(upTo: size) { pread(descriptor, $0, $1, off_t(sum.size)) }
      guard !bytes.isEmpty else { return nil }
      sum.checksum = FNV1a.hash64(bytes, after: sum.checksum)
      sum.size += bytes.count
    }
    return sum
  }
}
