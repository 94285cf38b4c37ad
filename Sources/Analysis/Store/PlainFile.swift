import HistoryFormats
import Operations

/// Opens histories that may be packed, or begin with a byte order mark.
package enum PlainFile {
  /// To how many bytes a packed file is unpacked at most.
  package static let unpackedBytes = 512 << 20
  private static let mark: [UInt8] = [0xEF, 0xBB, 0xBF]
  private static let otherMarks: [[UInt8]] = [[0xFF, 0xFE], [0xFE, 0xFF]]

  /// The file at a path, unpacked if it is packed, and without the mark of UTF-8.
  static func open(_ path: String, limit: Int = unpackedBytes) throws(StoreError) -> OpenFile {
    var file = try OpenFile.reading(path)
    var start: [UInt8] = []
    try file.read(at: 0, count: 4, into: &start)
    if start.starts(with: Gzip.magic) {
      file = try unpacked(file, limit: limit)
      try file.read(at: 0, count: 4, into: &start)
    }
    if otherMarks.contains(where: { start.starts(with: $0) }) {
      throw .history(
        path: path, .unreadable("it begins with the mark of UTF-16; histories are UTF-8"))
    }
    return start.starts(with: mark) ? try file.dropping(mark.count) : file
  }

  /// The bytes of the file at `path`, unpacked if it is packed, and without the mark of UTF-8; nil
  /// if there are more than `limit`.
  package static func readIfFits(_ path: String, limit: Int) throws(StoreError) -> [UInt8]? {
    let file = try open(path, limit: limit)
    let length = try file.length
    guard length <= limit else { return nil }
    var bytes: [UInt8] = []
    try file.read(at: 0, count: length, into: &bytes)
    return bytes
  }

  /// The content of a file that is packed with gzip, in memory alone.
  package static func unpack(_ path: String, limit: Int) throws(StoreError) -> [UInt8] {
    try content(of: OpenFile.reading(path), limit: limit)
  }

  private static func unpacked(_ file: OpenFile, limit: Int) throws(StoreError) -> OpenFile {
    try OpenFile.holding(content(of: file, limit: limit), as: file.path)
  }

  private static func content(of file: OpenFile, limit: Int) throws(StoreError) -> [UInt8] {
    var packed: [UInt8] = []
    let length = try file.length
    try file.read(at: 0, count: min(length, limit + 1), into: &packed)
    do throws(Gzip.Fault) {
      guard packed.count <= limit else { throw .tooLarge(limit) }
      return try Gzip.unpack(packed, limit: limit)
    } catch {
      throw .history(path: file.path, .unreadable(words(for: error)))
    }
  }

  private static func words(for fault: Gzip.Fault) -> String {
    switch fault {
    case .damaged(let problem): "it is packed with gzip, and damaged: \(problem)"
    case .tooLarge(let bytes):
      "it is packed with gzip, and longer than \(bytes >> 20) MiB; unpack it first (gunzip -k)"
    }
  }
}
