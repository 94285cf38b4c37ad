/// The bytes of a file that have arrived but have not been parsed, and their position in the file.
struct ChunkBuffer: ~Copyable {
  private static let firstCapacity = 1 << 18

  private let maximumBytes: Int
  private(set) var base: UnsafeMutablePointer<UInt8>
  private(set) var capacity: Int
  private(set) var count = 0
  /// The line of the first byte.
  private(set) var line = 1
  /// How many bytes of that line have been discarded.
  private var columns = 0

  init(maximumBytes: Int) {
    let capacity = min(maximumBytes, Self.firstCapacity)
    self.maximumBytes = maximumBytes
    self.capacity = capacity
    base = .allocate(capacity: capacity + EDNCursor.padding)
  }

  deinit {
    base.deallocate()
  }

  /// Appends as many bytes as fit, at least one, and returns their number.
  mutating func append(_ start: UnsafeRawPointer, count offered: Int) throws(JepsenError) -> Int {
    if count == capacity { try grow() }
    let size = min(offered, capacity - count)
    UnsafeMutableRawPointer(base + count).copyMemory(from: start, byteCount: size)
    count += size
    return size
  }

  private mutating func grow() throws(JepsenError) {
    guard capacity < maximumBytes else {
      throw JepsenError(line: line, .syntax("an operation is longer than \(maximumBytes) bytes"))
    }
    let larger = UnsafeMutablePointer<UInt8>.allocate(capacity: capacity * 2 + EDNCursor.padding)
    larger.update(from: base, count: count)
    base.deallocate()
    base = larger
    capacity *= 2
  }

  /// A copy of the first bytes.
  func prefix(_ length: Int) -> [UInt8] {
    Array(UnsafeBufferPointer(start: base, count: min(length, count)))
  }

  /// Pads the bytes with zeros and returns a cursor at the first.
  func cursor(isWhole: Bool) -> EDNCursor {
    (base + count).update(repeating: 0, count: EDNCursor.padding)
    return EDNCursor(
      UnsafePointer(base), end: UnsafePointer(base + count), isWhole: isWhole, line: line)
  }

  /// Discards the bytes before `place`, which is on `line`.
  mutating func discard(before place: UnsafePointer<UInt8>, line: Int) {
    let offset = place - UnsafePointer<UInt8>(base)
    columns = columnCount(before: offset)
    self.line = line
    count -= offset
    base.update(from: base + offset, count: count)
  }

  /// Discards bytes at the start of the file that take up no column.
  mutating func discardSignature(_ length: Int) {
    count -= length
    base.update(from: base + length, count: count)
  }

  /// The error for a fault of a cursor over the whole buffer.
  func error(_ fault: EDNFault) -> JepsenError {
    JepsenError(
      line: fault.line, column: columnCount(before: fault.offset) + 1, .syntax(fault.problem))
  }

  private func columnCount(before offset: Int) -> Int {
    var first = offset
    while first > 0, base[first - 1] != 0x0A { first -= 1 }
    return offset - first + (first == 0 ? columns : 0)
  }
}
