import Environment
import Testing

private enum Handling: String, CaseIterable {
  case ignore
  case pauseMinority = "pause_minority"
}

@Suite struct WrittenInputTests {
  private static let sizes: [(String, Int?)] = [
    ("1000", 1_000), ("512MiB", 536_870_912), ("512 MB", 512_000_000), ("512mib", 536_870_912),
    ("1.5GiB", 1_610_612_736), ("4k", 4_096), ("1,024 bytes", 1_024), ("1.1KiB", 1_126),
    ("", nil), ("1.5", nil), ("-1MB", nil), ("1,5GB", nil), ("5 MBit", nil), ("1MB1kB", nil),
    ("99999999999999999999999PiB", nil),
  ]

  @Test(arguments: sizes) func aSize(text: String, bytes: Int?) {
    #expect(ByteSize.bytes(written: text) == bytes)
    if let bytes { #expect(ByteSize.bytes(written: ByteSize.written(bytes)) == bytes) }
  }

  @Test(arguments: ["pause_minority", "pause-minority", "PAUSE MINORITY", "pauseMinority"])
  func aNameInAnySpelling(text: String) {
    #expect(WrittenName.choice(text, of: Handling.self) == .pauseMinority)
  }

  @Test func anExactNameWinsAndAnotherIsNotFound() {
    #expect(WrittenName.find("A", among: ["a", "A"]) == "A")
    #expect(WrittenName.choice("pause", of: Handling.self) == nil)
  }

  @Test func listsMayHaveSpaces() {
    #expect("a, b,c\u{A0}d,".listItems == ["a", "b", "c", "d"])
  }

  private static let text = "a: é\nb: 😀\n"

  private static func utf16(_ text: String, isBigEndian: Bool) -> [UInt8] {
    var bytes: [UInt8] = []
    for unit in text.utf16 {
      let (high, low) = (UInt8(unit >> 8), UInt8(unit & 0xFF))
      bytes += isBigEndian ? [high, low] : [low, high]
    }
    return bytes
  }

  @Test(arguments: [
    "a: é\nb: 😀\n", "\u{FEFF}a: é\r\nb: 😀\r\n", "a: é\rb: 😀\r", "a: é\r\nb: 😀\n\u{1A}",
  ])
  func everyEncodingGivesTheSameText(saved: String) throws {
    #expect(try UserText.decode(Array(saved.utf8)) == Self.text)
    #expect(try UserText.decode(Self.utf16(saved, isBigEndian: true)) == Self.text)
    #expect(try UserText.decode(Self.utf16(saved, isBigEndian: false)) == Self.text)
  }

  private static let undecodable: [([UInt8], UserTextError)] = [
    ([0x61, 0x0A, 0xE9, 0x0A], .invalidUTF8(line: 2)), ([0xFF, 0xFE, 0x61], .invalidUTF16),
    ([0xFF, 0xFE, 0x00, 0xD8], .invalidUTF16), ([0xFF, 0xFE, 0, 0, 0x61, 0, 0, 0], .utf32),
    ([0x61, 0x62, 0x00], .binary),
  ]

  @Test(arguments: undecodable) func otherBytesAreRefused(bytes: [UInt8], error: UserTextError) {
    #expect(throws: error) { try UserText.decode(bytes) }
  }
}
