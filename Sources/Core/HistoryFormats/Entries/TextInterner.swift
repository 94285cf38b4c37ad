/// Interns UTF-8 texts: equal bytes get the same id, and ids count up from 0.
struct TextInterner: Sendable {
  private var bytes: [UInt8] = []
  /// Text `id` is `bytes[offsets[id]..<offsets[id + 1]]`.
  private var offsets = [0]
  /// Open addressing: the hash in the upper half and `id + 1` in the lower; 0 if free.
  private var slots = [UInt64](repeating: 0, count: 64)

  var count: Int { offsets.count - 1 }

  /// The total length of the texts.
  var byteCount: Int { bytes.count }

  subscript(id: Int32) -> ArraySlice<UInt8> { bytes[offsets[Int(id)]..<offsets[Int(id) + 1]] }

  /// The id of a text; nil if it is not UTF-8.
  mutating func intern(_ start: UnsafePointer<UInt8>, count length: Int) -> Int32? {
    let hash = ByteWords.hash(start, count: length)
    let mask = slots.count - 1
    var slot = Int(hash.value) & mask
    while slots[slot] != 0 {
      let id = Int(slots[slot] & 0xFFFF_FFFF) - 1
      if slots[slot] >> 32 == UInt64(hash.value), isText(id, equalTo: start, length) {
        return Int32(id)
      }
      slot = (slot + 1) & mask
    }
    let text = UnsafeBufferPointer(start: start, count: length)
    guard hash.isASCII || String(validating: text, as: UTF8.self) != nil else { return nil }
    bytes.append(contentsOf: text)
    offsets.append(bytes.count)
    slots[slot] = (UInt64(hash.value) << 32) | UInt64(count)
    if count * 2 > slots.count { grow() }
    return Int32(count - 1)
  }

  private func isText(_ id: Int, equalTo other: UnsafePointer<UInt8>, _ length: Int) -> Bool {
    let offset = offsets[id]
    guard offsets[id + 1] - offset == length else { return false }
    return bytes.withUnsafeBufferPointer { stored in
      guard let base = stored.baseAddress else { return length == 0 }
      return ByteWords.areEqual(base + offset, other, count: length)
    }
  }

  private mutating func grow() {
    var larger = [UInt64](repeating: 0, count: slots.count * 2)
    let mask = larger.count - 1
    for content in slots where content != 0 {
      var slot = Int(content >> 32) & mask
      while larger[slot] != 0 { slot = (slot + 1) & mask }
      larger[slot] = content
    }
    slots = larger
  }
}
