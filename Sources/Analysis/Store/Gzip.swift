import CZlib

/// Decompresses gzip files (RFC 1952) in memory, with zlib.
enum Gzip {
  /// Why a file could not be decompressed.
  enum Fault: Error, Hashable {
    /// It is truncated, corrupt or not gzip.
    case damaged(String)
    /// Its content exceeds this limit, in bytes.
    case tooLarge(Int)
  }

  static let magic: [UInt8] = [0x1F, 0x8B]
  /// The largest window (15), plus 16 to accept the gzip format only.
  private static let windowBits: Int32 = 15 + 16

  /// The concatenated content of all members. Trailing bytes that start no member are ignored.
  static func unpack(_ bytes: [UInt8], limit: Int) throws(Fault) -> [UInt8] {
    // zlib requires a stream to keep its address.
    let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
    defer { stream.deallocate() }
    stream.initialize(to: z_stream())
    let size = Int32(MemoryLayout<z_stream>.size)
    guard inflateInit2_(stream, windowBits, zlibVersion(), size) == Z_OK else {
      throw .damaged("zlib could not be initialized")
    }
    defer { inflateEnd(stream) }

    var content: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 64 << 10)
    var rest = bytes[...]
    while true {
      // zlib counts bytes in 32 bits.
      let input = rest.prefix(1 << 30)
      let status = step(stream, from: input, into: &chunk)
      rest = rest.dropFirst(input.count - Int(stream.pointee.avail_in))
      let produced = chunk.count - Int(stream.pointee.avail_out)
      guard produced <= limit - content.count else { throw .tooLarge(limit) }
      content.append(contentsOf: chunk[..<produced])
      if status == Z_STREAM_END {
        guard rest.starts(with: magic) else { return content }
        inflateReset(stream)
      } else if status != Z_OK {
        throw .damaged(problem(status, message: stream.pointee.msg))
      }
    }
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
    if status == Z_BUF_ERROR { return "it is cut off" }
    guard let message else { return "zlib error \(status)" }
    let text = String(cString: message)
    switch text {
    case "incorrect header check", "unknown compression method": return "it is no gzip file"
    case "incorrect data check", "incorrect length check": return "its check sum is another one"
    default: return text
    }
  }
}
