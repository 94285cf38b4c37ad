/// A piece of a file that is written under a name beside its final one, which it gets with the last
/// piece: there is never half a file at `path`.
package struct FilePiece: Hashable, Sendable {
  /// Where the whole file will be.
  package var path: String
  /// Tells apart those who write a file for the same path at the same time.
  package var writer: UInt64
  /// At which byte of the file the piece begins; the first one, at 0, begins the file.
  package var start: Int
  /// The piece.
  package var bytes: [UInt8]
  /// What the file has to be when this piece, the last one, is in it; nil with all others.
  package var whole: FileSum?

  /// A piece.
  package init(path: String, writer: UInt64, start: Int, bytes: [UInt8], whole: FileSum?) {
    self.path = path
    self.writer = writer
    self.start = start
    self.bytes = bytes
    self.whole = whole
  }

  /// A file of one piece.
  package init(path: String, bytes: [UInt8], mode: UInt32) {
    self.init(
      path: path, writer: .random(in: 0 ... .max), start: 0, bytes: bytes,
      whole: FileSum(bytes, mode: mode))
  }

  /// Where the file is while it is not whole.
  package var partPath: String { "\(path).\(String(writer, radix: 36)).part" }
}
