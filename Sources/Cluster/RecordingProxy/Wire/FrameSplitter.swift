import AMQP

/// Cuts a stream into frames without decoding them, so that they can pass through unchanged.
struct FrameSplitter {
  /// A frame as a range of the bytes that `split` was given.
  struct Slice {
    let type: UInt8
    let channel: UInt16
    let range: Range<Int>

    var payload: Range<Int> { range.lowerBound + 7..<range.upperBound - 1 }
  }

  /// The largest frame, until the peers have agreed on one.
  var frameMax = 131_072
  /// What has arrived of the next frame; after an error, all that was not split.
  private(set) var rest: [UInt8] = []

  mutating func split(_ input: [UInt8], each: ([UInt8], Slice) -> Void) throws(WireError) {
    var bytes = exchange(&rest, with: [])
    if bytes.isEmpty { bytes = input } else { bytes += input }
    var start = 0
    defer { rest = start == 0 ? bytes : Array(bytes[start...]) }
    while bytes.count - start >= 7 {
      var head = WireReader(bytes, in: start..<start + 7)
      let (type, channel, size) = try (
        head.octet(), head.short(), Int(head.long()) + Frame.overhead
      )
      guard (FrameType.method...FrameType.body).contains(type) || type == FrameType.heartbeat else {
        throw .unknownFrameType(type)
      }
      // Some clients do not count the overhead, and RabbitMQ tolerates that.
      guard size <= frameMax + Frame.overhead else {
        throw .frameTooLarge(size: size, limit: frameMax)
      }
      guard bytes.count - start >= size else { return }
      guard bytes[start + size - 1] == Frame.endOctet else {
        throw .badFrameEnd(bytes[start + size - 1])
      }
      each(bytes, Slice(type: type, channel: channel, range: start..<start + size))
      start += size
    }
  }
}
