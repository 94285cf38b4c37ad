/// Scans text eight bytes at a time. The first byte of a word is its least significant.
enum ByteWords {
  private static var ones: UInt64 { 0x0101_0101_0101_0101 }
  private static var highBits: UInt64 { 0x8080_8080_8080_8080 }

  @inline(always)
  static func load(_ place: UnsafePointer<UInt8>) -> UInt64 {
    UInt64(littleEndian: UnsafeRawPointer(place).loadUnaligned(as: UInt64.self))
  }

  /// Sets the high bit of the first byte below `limit`, and of no earlier byte.
  @inline(always)
  private static func marks(_ word: UInt64, below limit: UInt8) -> UInt64 {
    (word &- ones &* UInt64(limit)) & ~word & highBits
  }

  @inline(always)
  private static func marks(_ word: UInt64, equalTo byte: UInt8) -> UInt64 {
    marks(word ^ (ones &* UInt64(byte)), below: 1)
  }

  /// The next quote, backslash or control character. The text must end with eight zero bytes.
  @inline(always)
  static func stringStop(from start: UnsafePointer<UInt8>) -> UnsafePointer<UInt8> {
    var place = start
    while true {
      let word = load(place)
      let found = marks(word, below: 0x20) | marks(word, equalTo: 0x22) | marks(word, equalTo: 0x5C)
      if found != 0 { return place + found.trailingZeroBitCount / 8 }
      place += 8
    }
  }

  /// The next line feed, or `end`, which must be followed by eight zero bytes.
  @inline(always)
  static func lineEnd(
    from start: UnsafePointer<UInt8>, to end: UnsafePointer<UInt8>
  ) -> UnsafePointer<UInt8> {
    var place = start
    while place < end {
      let found = marks(load(place), equalTo: 0x0A)
      if found != 0 { return place + found.trailingZeroBitCount / 8 }
      place += 8
    }
    return end
  }

  /// The number of leading decimal digits, at most eight, and their value.
  @inline(always)
  static func digits(at place: UnsafePointer<UInt8>) -> (count: Int, value: UInt64) {
    var word = load(place) ^ (ones &* 0x30)
    let others = ((word &+ ones &* 0x76) | word) & highBits
    let count = others.trailingZeroBitCount / 8
    guard count > 0 else { return (0, 0) }
    word &<<= UInt64(truncatingIfNeeded: 64 &- count &* 8)
    word = (word &* 10 &+ (word &>> 8)) & 0x00FF_00FF_00FF_00FF
    word = (word &* 100 &+ (word &>> 16)) & 0x0000_FFFF_0000_FFFF
    word = (word &* 10_000 &+ (word &>> 32)) & 0xFFFF_FFFF
    return (count, word)
  }

  /// A hash of the bytes, and whether all are ASCII.
  static func hash(_ start: UnsafePointer<UInt8>, count: Int) -> (value: UInt32, isASCII: Bool) {
    let multiplier: UInt64 = 0x9E37_79B9_7F4A_7C15
    var hash = UInt64(count) &* multiplier
    var all: UInt64 = 0
    var offset = 0
    while offset < count {
      var word: UInt64 = 0
      if count - offset >= 8 {
        word = load(start + offset)
      } else {
        for index in offset..<count { word = (word &<< 8) | UInt64(start[index]) }
      }
      all |= word
      hash = (hash ^ word) &* multiplier
      hash ^= hash &>> 32
      offset += 8
    }
    return (UInt32(truncatingIfNeeded: (hash &* multiplier) &>> 32), all & highBits == 0)
  }

  static func areEqual(
    _ first: UnsafePointer<UInt8>, _ second: UnsafePointer<UInt8>, count: Int
  ) -> Bool {
    var offset = 0
    while count - offset >= 8 {
      if load(first + offset) != load(second + offset) { return false }
      offset += 8
    }
    while offset < count, first[offset] == second[offset] { offset += 1 }
    return offset == count
  }
}
