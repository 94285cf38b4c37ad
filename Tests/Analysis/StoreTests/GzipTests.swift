import Testing

@testable import Store

/// Packed files, right ones and damaged ones.
@Suite struct GzipTests {
  /// What `printf 'hello hello hello\n' | gzip -n` gives.
  private static let hello: [UInt8] = [
    0x1F, 0x8B, 0x08, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x03, 0xCB, 0x48, 0xCD, 0xC9, 0xC9, 0x57,
    0xC8, 0x40, 0x90, 0x5C, 0x00, 0x3B, 0x7C, 0x8A, 0xDF, 0x12, 0x00, 0x00, 0x00,
  ]

  @Test func repetitionsComeBack() throws {
    let text = Array("hello hello hello\n".utf8)
    #expect(try Gzip.unpack(Self.hello, limit: 100) == text)
    // Members follow each other.
    #expect(try Gzip.unpack(Self.hello + Self.hello, limit: 100) == text + text)
  }

  @Test func itIsBounded() {
    #expect(throws: Gzip.Fault.tooLarge(17)) { try Gzip.unpack(Self.hello, limit: 17) }
  }

  @Test func trailingBytesAreIgnoredUnlessTheyStartAMember() throws {
    #expect(try Gzip.unpack(Self.hello + [0, 0, 0], limit: 18).count == 18)
    #expect(throws: Gzip.Fault.damaged("it is truncated")) {
      try Gzip.unpack(Self.hello + Gzip.magic, limit: 100)
    }
  }

  @Test func aWrongChecksumIsReported() {
    var bytes = Self.hello
    bytes[bytes.count - 8] ^= 1
    #expect(throws: Gzip.Fault.damaged("its checksum does not match")) {
      try Gzip.unpack(bytes, limit: 100)
    }
  }

  /// Whatever is changed or missing is noticed, and nothing worse happens.
  @Test func damageIsNoticed() {
    for length in 0..<Self.hello.count {
      #expect(throws: Gzip.Fault.self) {
        try Gzip.unpack(Array(Self.hello[..<length]), limit: 1 << 20)
      }
    }
    let text = Array("hello hello hello\n".utf8)
    for place in 10..<Self.hello.count {
      for bit in 0..<8 {
        var bytes = Self.hello
        bytes[place] ^= 1 << UInt8(bit)
        let content = try? Gzip.unpack(bytes, limit: 1 << 20)
        #expect(content == nil || content == text, "\(place) \(bit)")
      }
    }
  }
}
