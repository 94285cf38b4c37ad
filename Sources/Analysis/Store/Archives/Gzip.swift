import CZlib

/// Decompresses gzip files (RFC 1952) with zlib. libarchive's gzip filter is not used for reading
/// because it does not check the CRC.
enum Gzip {
  /// Why a file could not be decompressed.
  enum Fault: Error, Hashable {
    /// It is truncated, corrupt or not gzip.
    case damaged(String)
    /// Its content exceeds this limit, in bytes.
    case tooLarge(Int)
  }

  static let magic: [UInt8] = [0x1F, 0x8B]

  /// The concatenated content of all members. Trailing bytes that start no member are ignored.
  static func unpack(_ bytes: [UInt8], limit: Int) throws(Fault) -> [UInt8] {
    let decoder = try GzipDecoder()
    var content: [UInt8] = []
    var rest = bytes[...]
    repeat {
      let chunk = try decoder.decode(&rest)
      guard chunk.count <= limit - content.count else { throw .tooLarge(limit) }
      content += chunk
    } while !decoder.isBetweenMembers || rest.starts(with: magic)
    return content
  }
}

/// Decompresses a sequence of gzip members, a chunk at a time.
final class GzipDecoder {
  static let chunkBytes = 64 << 10
  /// The largest window (15), plus 16 to accept the gzip format only.
  private static let windowBits: Int32 = 15 + 16

  /// Whether the last call reached the end of a member, whose CRC was correct.
  private(set) var isBetweenMembers = false
  /// zlib requires a stream to keep its address.
  private let stream: UnsafeMutablePointer<z_stream>

  init() throws(Gzip.Fault) {
    stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
    stream.initialize(to: z_stream())
    let size = Int32(MemoryLayout<z_stream>.size)
    guard inflateInit2_(stream, Self.windowBits, zlibVersion(), size) == Z_OK else {
      throw .damaged("zlib could not be initialized")
    }
  }

  deinit {
    inflateEnd(stream)
    stream.deallocate()
  }

  /// Consumes a prefix of `input` and returns at most `chunkBytes`, possibly none. An empty `input`
  /// stands for the end of the file.
  func decode(_ input: inout ArraySlice<UInt8>) throws(Gzip.Fault) -> [UInt8] {
    if isBetweenMembers { inflateReset(stream) }
    // zlib counts bytes in 32 bits.
    let offered = input.prefix(1 << 30)
    var chunk = [UInt8](repeating: 0, count: Self.chunkBytes)
    let status = Self.step(stream, from: offered, into: &chunk)
    guard status == Z_OK || status == Z_STREAM_END else {
      throw .damaged(Self.problem(status, message: stream.pointee.msg))
    }
    isBetweenMembers = status == Z_STREAM_END
    input = input.dropFirst(offered.count - Int(stream.pointee.avail_in))
    chunk.removeLast(Int(stream.pointee.avail_out))
    return chunk
  }

  private static func step(
    _ stream: UnsafeMutablePointer<z_stream>, from input: ArraySlice<UInt8>,
    into output: inout [UInt8]
  ) -> Int32 {
    input.withUnsafeBufferPointer { source -> Int32 in
      output.withUnsafeMutableBufferPointer { target -> Int32 in
        stream.pointee.next_in = UnsafeMutablePointer<UInt8>(mutating: source.baseAddress)
        stream.pointee.avail_in = UInt32(source.count)
        stream.pointee.next_out = target.baseAddress
        stream.pointee.avail_out = UInt32(target.count)
        return inflate(stream, Z_NO_FLUSH)
      }
    }
  }

  private static func problem(_ status: Int32, message: UnsafeMutablePointer<CChar>?) -> String {
    // There is always room for output, so zlib can only be waiting for input.
    if status == Z_BUF_ERROR { return "it is truncated" }
    guard let message else { return "zlib error \(status)" }
    let text = String(cString: message)
    switch text {
    case "incorrect header check", "unknown compression method": return "it is not a gzip file"
    case "incorrect data check", "incorrect length check": return "its checksum does not match"
    default: return text
    }
  }
}
