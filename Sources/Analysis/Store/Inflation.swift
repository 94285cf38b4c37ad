/// Undoes what `deflate` did (RFC 1951).
struct Inflation {
  /// Which symbols have which codes: how many there are of each length, and the symbols in order.
  private struct Codes {
    var counts = Array(repeating: 0, count: 16)
    var symbols: [Int] = []
    /// How many more of the longest codes there could be; below zero if there are too many.
    private(set) var free = 1

    init(lengths: ArraySlice<Int>) {
      for length in lengths { counts[length] += 1 }
      counts[0] = 0
      // Twice as many with each bit, without those that have ended.
      for length in 1..<16 { free = free * 2 - counts[length] }
      var starts = Array(repeating: 0, count: 17)
      for length in 1..<16 { starts[length + 1] = starts[length] + counts[length] }
      symbols = Array(repeating: 0, count: starts[16])
      for (symbol, length) in lengths.enumerated() where length > 0 {
        symbols[starts[length]] = symbol
        starts[length] += 1
      }
    }
  }

  private(set) var input: BitInput
  private(set) var output: [UInt8]
  private let start: Int
  private let limit: Int

  init(_ input: BitInput, _ output: [UInt8], limit: Int) {
    self.input = input
    self.output = output
    self.limit = limit
    start = output.count
  }

  /// Reads all blocks of a member.
  mutating func run() throws(Gzip.Fault) {
    var isLast = false
    while !isLast {
      isLast = try input.bit() == 1
      switch try input.number(bits: 2) {
      case 0: try copyBlock()
      case 1: try readBlock(Self.fixedLiterals, Self.fixedDistances)
      case 2:
        let (literals, distances) = try codes()
        try readBlock(literals, distances)
      default: throw .damaged("it has a block of no known kind")
      }
    }
  }

  private mutating func append(_ byte: UInt8) throws(Gzip.Fault) {
    guard output.count < limit else { throw .tooLarge(limit) }
    output.append(byte)
  }

  private mutating func copyBlock() throws(Gzip.Fault) {
    input.alignToByte()
    let length = try input.number(bytes: 2)
    guard try input.number(bytes: 2) == ~length & 0xFFFF else {
      throw .damaged("the length of a block is wrong")
    }
    for _ in 0..<length { try append(input.byte()) }
  }

  private mutating func readBlock(_ literals: Codes, _ distances: Codes) throws(Gzip.Fault) {
    while true {
      let symbol = try symbol(of: literals)
      if symbol < 256 {
        try append(UInt8(symbol))
      } else if symbol == 256 {
        return
      } else {
        try repeatEarlier(symbol - 257, distances)
      }
    }
  }

  private mutating func repeatEarlier(
    _ symbol: Int, _ distances: Codes
  ) throws(Gzip.Fault) {
    guard symbol < Self.lengths.count else { throw .damaged("a length is wrong") }
    let length = Self.lengths[symbol] + (try input.number(bits: Self.lengthBits(symbol)))
    let place = try self.symbol(of: distances)
    guard place < 30 else { throw .damaged("a distance is wrong") }
    let bits = place < 4 ? 0 : place / 2 - 1
    let base = place < 4 ? place + 1 : (2 + place % 2) << bits + 1
    let distance = base + (try input.number(bits: bits))
    guard distance <= output.count - start else { throw .damaged("a distance is wrong") }
    for _ in 0..<length { try append(output[output.count - distance]) }
  }

  private mutating func symbol(of codes: Codes) throws(Gzip.Fault) -> Int {
    var (code, first, index) = (0, 0, 0)
    for length in 1..<16 {
      code |= try input.bit()
      let count = codes.counts[length]
      if code - first < count { return codes.symbols[index + code - first] }
      index += count
      first = (first + count) << 1
      code <<= 1
    }
    throw .damaged("a code is wrong")
  }

  // MARK: - Codes

  private static let lengths = [
    3, 4, 5, 6, 7, 8, 9, 10, 11, 13, 15, 17, 19, 23, 27, 31, 35, 43, 51, 59, 67, 83, 99, 115, 131,
    163, 195, 227, 258,
  ]

  private static func lengthBits(_ symbol: Int) -> Int {
    symbol < 8 || symbol == 28 ? 0 : symbol / 4 - 1
  }

  private static let fixedLiterals = Codes(
    lengths: (0..<288).map { $0 < 144 ? 8 : $0 < 256 ? 9 : $0 < 280 ? 7 : 8 }[...])
  private static let fixedDistances = Codes(lengths: Array(repeating: 5, count: 30)[...])

  /// In which order the lengths of the codes of lengths come.
  private static let order = [
    16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15,
  ]

  private mutating func codes() throws(Gzip.Fault) -> (literals: Codes, distances: Codes) {
    let literals = try input.number(bits: 5) + 257
    let distances = try input.number(bits: 5) + 1
    var first = Array(repeating: 0, count: 19)
    for place in 0..<(try input.number(bits: 4) + 4) {
      first[Self.order[place]] = try input.number(bits: 3)
    }
    let codes = try Self.checked(first[...])
    var lengths: [Int] = []
    while lengths.count < literals + distances {
      let symbol = try symbol(of: codes)
      switch symbol {
      case 0..<16: lengths.append(symbol)
      case 16:
        guard let last = lengths.last else { throw .damaged("a repeated length is missing") }
        lengths += Array(repeating: last, count: 3 + (try input.number(bits: 2)))
      case 17: lengths += Array(repeating: 0, count: 3 + (try input.number(bits: 3)))
      default: lengths += Array(repeating: 0, count: 11 + (try input.number(bits: 7)))
      }
    }
    guard lengths.count == literals + distances else { throw .damaged("it has too many codes") }
    return (try Self.checked(lengths[..<literals]), try Self.checked(lengths[literals...]))
  }

  private static func checked(_ lengths: ArraySlice<Int>) throws(Gzip.Fault) -> Codes {
    let codes = Codes(lengths: lengths)
    if codes.free < 0 { throw .damaged("it has more codes than there can be") }
    return codes
  }
}
