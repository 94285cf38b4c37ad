/// Unpacks gzip (RFC 1952, RFC 1951), whole files of it in memory.
///
/// No library is linked for it: files are unpacked only so that nobody has to do it by hand.
enum Gzip {
  /// What is wrong with a packed file.
  enum Fault: Error, Hashable {
    /// It is cut, or no gzip.
    case damaged(String)
    /// It unpacks to more bytes than so many.
    case tooLarge(Int)
  }

  /// The first bytes of what it unpacks.
  static let magic: [UInt8] = [0x1F, 0x8B]

  /// The content of all members of a packed file.
  static func unpack(_ bytes: [UInt8], limit: Int) throws(Fault) -> [UInt8] {
    var content: [UInt8] = []
    var input = BitInput(bytes)
    repeat {
      try skipHeader(&input)
      let start = content.count
      // Not two of them, which would be copied.
      var inflation = Inflation(input, consume content, limit: limit)
      try inflation.run()
      (input, content) = (inflation.input, inflation.output)
      input.alignToByte()
      let sum = try input.number(bytes: 4)
      let length = try input.number(bytes: 4)
      guard length == UInt32(truncatingIfNeeded: content.count - start),
        sum == CRC32.sum(content[start...])
      else { throw .damaged("its check sum is another one") }
    } while input.goesOn(with: magic)
    return content
  }

  private static func skipHeader(_ input: inout BitInput) throws(Fault) {
    guard try input.byte() == magic[0], try input.byte() == magic[1], try input.byte() == 8 else {
      throw .damaged("it is no gzip file")
    }
    let flags = try input.byte()
    try input.skip(6)
    if flags & 4 != 0 {
      let low = try input.byte()
      let high = try input.byte()
      try input.skip(Int(low) | Int(high) << 8)
    }
    // A name and a comment, each of which ends with a zero.
    for flag in [8, 16] as [UInt8] where flags & flag != 0 {
      while try input.byte() != 0 {}
    }
    if flags & 2 != 0 { try input.skip(2) }
  }
}

/// Bits of bytes, the lowest first.
struct BitInput {
  private let bytes: [UInt8]
  private var place = 0
  private var bits: UInt32 = 0
  private var count = 0

  init(_ bytes: [UInt8]) {
    self.bytes = bytes
  }

  func goesOn(with word: [UInt8]) -> Bool { bytes[min(place, bytes.count)...].starts(with: word) }

  mutating func bit() throws(Gzip.Fault) -> Int {
    if count == 0 {
      bits = UInt32(try byte())
      count = 8
    }
    defer {
      bits >>= 1
      count -= 1
    }
    return Int(bits & 1)
  }

  mutating func number(bits width: Int) throws(Gzip.Fault) -> Int {
    var number = 0
    for place in 0..<width { number |= try bit() << place }
    return number
  }

  /// Leaves the rest of a byte.
  mutating func alignToByte() { count = 0 }

  /// The next whole byte; only where no byte has been begun.
  mutating func byte() throws(Gzip.Fault) -> UInt8 {
    guard place < bytes.count else { throw .damaged("it is cut off") }
    place += 1
    return bytes[place - 1]
  }

  mutating func number(bytes width: Int) throws(Gzip.Fault) -> UInt32 {
    var number: UInt32 = 0
    for place in 0..<width { number |= UInt32(try byte()) << UInt32(place * 8) }
    return number
  }

  mutating func skip(_ count: Int) throws(Gzip.Fault) {
    guard bytes.count - place >= count else { throw .damaged("it is cut off") }
    place += count
  }
}

/// The check sum of gzip.
enum CRC32 {
  private static let table: [UInt32] = (0..<256).map { number in
    (0..<8).reduce(UInt32(number)) { sum, _ in sum & 1 == 1 ? sum >> 1 ^ 0xEDB8_8320 : sum >> 1 }
  }

  static func sum(_ bytes: ArraySlice<UInt8>) -> UInt32 {
    let table = table
    var sum = UInt32.max
    for byte in bytes { sum = sum >> 8 ^ table[Int(UInt8(truncatingIfNeeded: sum) ^ byte)] }
    return ~sum
  }
}
