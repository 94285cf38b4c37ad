import Environment

/// Changes bytes and texts a little, as disks, editors and those who mean harm do.
package struct ByteMutator {
  private var draws: SeededGenerator

  /// What stands for something in a format, and is put where it does not belong.
  private static let words = [
    "nil", ":info", "99999999999999999999", "[", "}", "-1", "\"", "\n", ":index 0", "null", "{}",
    "true", "1e999", ": ", "- ", "\u{0}", "\u{202E}",
  ]
  /// Numbers at the ends of what counts and times can be.
  private static let numbers = [
    "0", "-1", "1", "255", "4294967296", "9223372036854775807", "-9223372036854775808", "1.5",
    "00", "18446744073709551616",
  ]

  /// A mutator that changes the same in every process.
  package init(seed: UInt64, stream: UInt64) {
    draws = SeededGenerator(seed: seed, stream: stream)
  }

  /// The bytes with one to four things changed.
  package mutating func mutated(_ bytes: [UInt8]) -> [UInt8] {
    var bytes = bytes
    for _ in 0...draws.index(of: 4) where !bytes.isEmpty { change(&bytes) }
    return bytes
  }

  private mutating func change(_ bytes: inout [UInt8]) {
    let place = draws.index(of: bytes.count)
    let length = min(bytes.count - place, 1 + draws.index(of: 24))
    switch draws.index(of: 9) {
    case 0: bytes[place] ^= 1 << UInt8(draws.index(of: 8))
    case 1: bytes[place] = UInt8(draws.index(of: 256))
    case 2: bytes.removeSubrange(place..<place + length)
    case 3: bytes.insert(contentsOf: bytes[place..<place + length], at: place)
    case 4: bytes.removeLast(bytes.count - place)
    case 5:
      let word = Self.words[draws.index(of: Self.words.count)]
      bytes.insert(contentsOf: Array(word.utf8), at: place)
    case 6:
      // Lines change places.
      var lines = bytes.split(separator: 0x0A, omittingEmptySubsequences: false).map { Array($0) }
      lines.swapAt(draws.index(of: lines.count), draws.index(of: lines.count))
      bytes = Array(lines.joined(separator: [0x0A]))
    default: changeNumber(&bytes, from: place)
    }
  }

  /// The next number becomes another one, so that the format stays whole.
  private mutating func changeNumber(_ bytes: inout [UInt8], from place: Int) {
    let isDigit = { (byte: UInt8) in (0x30...0x39).contains(byte) }
    guard let begin = bytes[place...].firstIndex(where: isDigit) else { return }
    let end = bytes[begin...].firstIndex { !isDigit($0) } ?? bytes.count
    let number = Self.numbers[draws.index(of: Self.numbers.count)]
    bytes.replaceSubrange(begin..<end, with: Array(number.utf8))
  }
}
