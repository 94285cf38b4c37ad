import AMQP
import Operations

/// A content header whose message IDs are added and removed in place. Decoding and encoding it
/// would reject or change properties that are not valid UTF-8.
struct RawContentHeader {
  /// With the prefix `x-`, RabbitMQ 3.13 confirms about a tenth fewer messages per second.
  private static let name = Array("stoat-id".utf8)
  /// The start of the entry: its name, and the type of a long string.
  private static let entry = [UInt8(name.count)] + name + [UInt8(ascii: "S")]
  private static let digits = Array("0123456789abcdef".utf8)
  private static let headersFlag: UInt8 = 1 << 5

  private let bytes: [UInt8]
  private let frame: FrameSplitter.Slice
  /// The headers with their length; empty at their position if there are none.
  private let table: Range<Int>
  let bodySize: UInt64
  let isPersistent: Bool
  let expiration: UInt32?
  /// Empty if the message has none.
  let messageID: ArraySlice<UInt8>
  let correlationID: ArraySlice<UInt8>

  init(_ bytes: [UInt8], _ frame: FrameSplitter.Slice) throws(WireError) {
    (self.bytes, self.frame) = (bytes, frame)
    var reader = WireReader(bytes, in: frame.payload)
    func skip(_ count: Int) throws(WireError) {
      guard count <= reader.remaining else { throw .truncated }
      reader = WireReader(bytes, in: reader.position + count..<frame.payload.upperBound)
    }
    try skip(4)
    bodySize = try reader.longLong()
    let flags = try reader.short()
    func has(_ bit: Int) -> Bool { flags & 1 << bit != 0 }
    for bit in 14...15 where has(bit) { try skip(Int(reader.octet())) }
    let start = reader.position
    if has(13) { try skip(Int(reader.long())) }
    table = start..<reader.position
    isPersistent = has(12) ? try reader.octet() == 2 : false
    if has(11) { try skip(1) }
    func text(_ bit: Int) throws(WireError) -> ArraySlice<UInt8> {
      guard has(bit) else { return [] }
      let length = Int(try reader.octet())
      try skip(length)
      return bytes[reader.position - length..<reader.position]
    }
    correlationID = try text(10)
    _ = try text(9)
    expiration = has(8) ? UInt32(try reader.shortString()) : nil
    messageID = try text(7)
  }

  /// The size of the body, and all properties.
  var payload: ArraySlice<UInt8> { bytes[frame.payload] }

  var headers: FieldTable? {
    var reader = WireReader(bytes, in: table)
    return table.isEmpty ? nil : try? reader.table()
  }

  /// The most bytes that the IDs for so many queues add.
  static func growth(for count: Int) -> Int { entry.count + 9 + 17 * count }

  /// The value is `+`, or `-` if the message had no headers, and then hexadecimal IDs with commas.
  func write(adding ids: [MessageID], to output: inout WireWriter) {
    var value = [UInt8(ascii: table.isEmpty ? "-" : "+")]
    value.reserveCapacity(1 + 17 * ids.count)
    for id in ids {
      for shift in stride(from: 60, through: 0, by: -4) where shift == 0 || id.rawValue >> shift > 0
      {
        value.append(Self.digits[Int(id.rawValue >> shift & 15)])
      }
      value.append(UInt8(ascii: ","))
    }
    var entries = WireWriter(capacity: table.count + Self.growth(for: ids.count))
    entries.octets(Self.entry)
    entries.longString(value)
    entries.octets(bytes[table].dropFirst(4))
    write(entries: entries.bytes, to: &output)
  }

  /// Writes the header as the application published it, and returns the IDs that it had.
  func writeWithoutIDs(to output: inout WireWriter) -> [MessageID] {
    let start = table.first {
      bytes[$0] == Self.entry[0] && bytes[$0..<table.upperBound].starts(with: Self.entry)
    }
    var reader = WireReader(
      bytes, in: (start.map { $0 + Self.entry.count } ?? table.upperBound)..<table.upperBound)
    guard let start, start >= table.lowerBound + 4, let value = try? reader.longString() else {
      output.octets(bytes[frame.range])
      return []
    }
    let others = Array(
      bytes[table.lowerBound + 4..<start] + bytes[reader.position..<table.upperBound])
    write(entries: others.isEmpty && value.first == UInt8(ascii: "-") ? nil : others, to: &output)
    return Self.ids(in: value)
  }

  private static func ids(in value: [UInt8]) -> [MessageID] {
    value.dropFirst().split(separator: UInt8(ascii: ",")).compactMap {
      UInt64(String(decoding: $0, as: UTF8.self), radix: 16).map(MessageID.init(rawValue:))
    }
  }

  private func write(entries: [UInt8]?, to output: inout WireWriter) {
    let flags = frame.payload.lowerBound + 12
    output.octets(bytes[frame.range].prefix(3))
    output.long(UInt32(frame.payload.count - table.count + (entries.map { $0.count + 4 } ?? 0)))
    output.octets(bytes[frame.payload.lowerBound..<flags])
    output.octet(
      entries == nil ? bytes[flags] & ~Self.headersFlag : bytes[flags] | Self.headersFlag)
    output.octets(bytes[flags + 1..<table.lowerBound])
    if let entries { output.longString(entries) }
    output.octets(bytes[table.upperBound..<frame.range.upperBound])
  }
}
