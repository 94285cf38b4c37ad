import Environment
import HistoryFormats
import Operations

/// Opens histories that may be packed, or begin with a byte order mark.
package enum PlainFile {
  /// To how many bytes a packed file is unpacked at most.
  package static let unpackedBytes = 512 << 20
  private static let mark: [UInt8] = [0xEF, 0xBB, 0xBF]
  /// The largest UTF-16 file, which is converted in memory.
  private static let maximumUTF16Bytes = 128 << 20

  /// The file at a path, unpacked if it is packed, as UTF-8 without a byte order mark.
  /// `acceptsStream` allows `-` and pipes.
  package static func open(
    _ path: String, limit: Int = unpackedBytes, acceptsStream: Bool = false
  ) throws(StoreError) -> OpenFile {
    var file: OpenFile
    if acceptsStream, StreamSpool.isStream(path) {
      file = try StreamSpool.copy(path, limit: StreamSpool.maximumBytes)
    } else {
      file = try OpenFile.reading(path)
    }
    var start: [UInt8] = []
    try file.read(at: 0, count: 4, into: &start)
    if start.starts(with: Gzip.magic) {
      file = try OpenFile.holding(content(of: file, limit: limit), as: file.path)
      try file.read(at: 0, count: 4, into: &start)
    }
    if isUTF16(start) { return try converted(file) }
    return start.starts(with: mark) ? try file.dropping(mark.count) : file
  }

  /// By its byte order mark, or by the zero halves of two ASCII characters.
  private static func isUTF16(_ start: [UInt8]) -> Bool {
    if start.starts(with: [0xFF, 0xFE]) || start.starts(with: [0xFE, 0xFF]) { return true }
    let zeros = start.map { $0 == 0 }
    let alternates = zeros == [false, true, false, true] || zeros == [true, false, true, false]
    return alternates && start.allSatisfy { $0 < 0x80 }
  }

  private static func converted(_ file: OpenFile) throws(StoreError) -> OpenFile {
    let length = try file.length
    guard length <= maximumUTF16Bytes else {
      let problem =
        "it exceeds the limit of \(maximumUTF16Bytes >> 20) MiB for UTF-16; convert it with "
        + "iconv -f UTF-16 -t UTF-8"
      throw .history(path: file.path, .unreadable(problem))
    }
    var bytes: [UInt8] = []
    try file.read(at: 0, count: length, into: &bytes)
    let text: String
    do throws(UserTextError) {
      text = try UserText.decode(bytes)
    } catch {
      throw .history(path: file.path, .unreadable(error.description))
    }
    return try OpenFile.holding(Array(text.utf8), as: file.path)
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
    case .damaged(let problem): "the gzip data is corrupt: \(problem)"
    case .tooLarge(let bytes):
      "it decompresses to more than \(bytes >> 20) MiB; decompress it first (gunzip -k)"
    }
  }
}
