import Environment

/// Why bytes are not what they have to be.
struct WireError: Error, Hashable {
  /// For people: what is wrong.
  var reason: String

  init(_ reason: String) { self.reason = reason }
}

/// A value with a form in bytes. Whole numbers have seven bits a byte, the lowest first; texts and
/// lists begin with their length.
protocol WireValue {
  func write(to bytes: inout [UInt8])
  init(from reader: inout WireReader) throws(WireError)
}

extension WireValue {
  /// The value's bytes.
  var wireBytes: [UInt8] {
    var bytes: [UInt8] = []
    write(to: &bytes)
    return bytes
  }

  /// The value that `bytes` are, to the last one.
  init(wireBytes bytes: [UInt8]) throws(WireError) {
    var reader = WireReader(bytes)
    self = try Self(from: &reader)
    guard reader.isAtEnd else { throw WireError("trailing bytes after a value") }
  }
}

/// Takes values from bytes; never more than there are.
struct WireReader {
  private let bytes: [UInt8]
  private var place = 0

  init(_ bytes: [UInt8]) { self.bytes = bytes }

  var isAtEnd: Bool { place == bytes.count }

  mutating func byte() throws(WireError) -> UInt8 {
    guard place < bytes.count else { throw WireError("a value is truncated") }
    defer { place += 1 }
    return bytes[place]
  }

  mutating func number() throws(WireError) -> UInt64 {
    var value: UInt64 = 0
    for shift in stride(from: 0 as UInt64, to: 64, by: 7) {
      let byte = try byte()
      let bits = UInt64(byte & 0x7F)
      guard shift < 63 || bits <= 1 else { break }
      value |= bits << shift
      if byte < 0x80 { return value }
    }
    throw WireError("a number has more than 64 bits")
  }

  /// The length of what follows, of which each element has at least one byte.
  mutating func count() throws(WireError) -> Int {
    let count = try number()
    guard count <= UInt64(bytes.count - place) else { throw WireError("a list is truncated") }
    return Int(count)
  }

  mutating func slice() throws(WireError) -> ArraySlice<UInt8> {
    let count = try count()
    defer { place += count }
    return bytes[place..<place + count]
  }

  /// A place in a file or an answer, so small that one can reckon with it.
  mutating func place(below end: Int) throws(WireError) -> Int {
    let place = try Int(from: &self)
    guard (0..<end).contains(place) else { throw WireError("an index is out of bounds") }
    return place
  }

  /// One of the cases of an enumeration, by its place.
  mutating func choice(below count: UInt8) throws(WireError) -> UInt8 {
    let choice = try byte()
    guard choice < count else { throw WireError("unknown enum case \(choice)") }
    return choice
  }
}

extension UInt64: WireValue {
  func write(to bytes: inout [UInt8]) {
    var rest = self
    while rest >= 0x80 {
      bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    bytes.append(UInt8(rest))
  }

  init(from reader: inout WireReader) throws(WireError) { self = try reader.number() }
}

extension Int: WireValue {
  /// The sign is the lowest bit, so that small numbers are short.
  func write(to bytes: inout [UInt8]) {
    UInt64(bitPattern: Int64(self << 1 ^ self >> 63)).write(to: &bytes)
  }

  init(from reader: inout WireReader) throws(WireError) {
    let bits = try reader.number()
    self = Int(truncatingIfNeeded: bits >> 1) ^ -Int(truncatingIfNeeded: bits & 1)
  }
}

extension Int32: WireValue {
  func write(to bytes: inout [UInt8]) { Int(self).write(to: &bytes) }

  init(from reader: inout WireReader) throws(WireError) {
    guard let value = Int32(exactly: try Int(from: &reader)) else {
      throw WireError("a number has more than 32 bits")
    }
    self = value
  }
}

extension Bool: WireValue {
  func write(to bytes: inout [UInt8]) { bytes.append(self ? 1 : 0) }
  init(from reader: inout WireReader) throws(WireError) { self = try reader.choice(below: 2) == 1 }
}

extension Duration: WireValue {
  func write(to bytes: inout [UInt8]) { Int(nanoseconds).write(to: &bytes) }
  init(from reader: inout WireReader) throws(WireError) {
    self = .nanoseconds(try Int(from: &reader))
  }
}

extension String: WireValue {
  func write(to bytes: inout [UInt8]) {
    UInt64(utf8.count).write(to: &bytes)
    bytes += utf8
  }

  init(from reader: inout WireReader) throws(WireError) {
    self = String(decoding: try reader.slice(), as: UTF8.self)
  }
}

extension Optional: WireValue where Wrapped: WireValue {
  func write(to bytes: inout [UInt8]) {
    bytes.append(self == nil ? 0 : 1)
    self?.write(to: &bytes)
  }

  init(from reader: inout WireReader) throws(WireError) {
    self = try reader.choice(below: 2) == 0 ? nil : try Wrapped(from: &reader)
  }
}

extension Array: WireValue where Element: WireValue {
  func write(to bytes: inout [UInt8]) {
    UInt64(count).write(to: &bytes)
    for element in self { element.write(to: &bytes) }
  }

  init(from reader: inout WireReader) throws(WireError) {
    self = []
    for _ in 0..<(try reader.count()) { append(try Element(from: &reader)) }
  }
}

/// Bytes as they are; an array of single values would be slow.
struct Blob: Hashable, WireValue {
  var bytes: [UInt8]

  init(_ bytes: [UInt8]) { self.bytes = bytes }

  func write(to bytes: inout [UInt8]) {
    UInt64(self.bytes.count).write(to: &bytes)
    bytes += self.bytes
  }

  init(from reader: inout WireReader) throws(WireError) { bytes = Array(try reader.slice()) }
}

extension [UInt8] {
  /// Appends the values in their order.
  mutating func put<each Value: WireValue>(_ values: repeat each Value) {
    for value in repeat each values { value.write(to: &self) }
  }

  /// Appends the number of an enum's case, then its associated values.
  mutating func put<each Value: WireValue>(choice: UInt8, _ values: repeat each Value) {
    append(choice)
    for value in repeat each values { value.write(to: &self) }
  }
}
