/// Reads the fields of an EDN operation that have Jepsen's spacing and need no storage.
///
/// Most of a history is such fields. Keys and values are compared as words, in chains of
/// conditions: a `switch` becomes an indirect jump, which takes longer than a whole field.
struct PlainFields {
  /// Eight zero bytes follow the text, and no field contains one.
  private var place: UnsafePointer<UInt8>

  /// Reads fields from `start` on into `entry`, and returns the position after the last one.
  @inline(never)
  static func read(
    from start: UnsafePointer<UInt8>, into entry: inout JepsenEntry, _ seen: inout JepsenFields
  ) -> UnsafePointer<UInt8> {
    var fields = PlainFields(place: start)
    var known = seen
    var end = start
    if start.pointee != UInt8(ascii: ":"), !fields.skipSeparator() { return start }
    while fields.readField(into: &entry, &known) {
      end = fields.place
      guard fields.skipSeparator() else { break }
    }
    seen = known
    return end
  }

  @inline(always)
  private mutating func skipSeparator() -> Bool { skip(",       ", 2) || skip("        ", 1) }

  /// Changes `entry` and `seen` only if it succeeds.
  @inline(always)
  private mutating func readField(into entry: inout JepsenEntry, _ seen: inout JepsenFields) -> Bool
  {
    if skip(":type   ", 6) {
      guard !seen.contains(.type), let type = type(), isAtEndOfValue else { return false }
      entry.type = type
      seen.insert(.type)
    } else if skip(":f      ", 3) {
      guard !seen.contains(.function), let known = function(), isAtEndOfValue else { return false }
      entry.function = Int32(known.rawValue)
      seen.insert(.function)
    } else if skip(":value  ", 7) {
      guard !seen.contains(.value) else { return false }
      if let number = number() {
        entry.value = .integer(number)
      } else if !skip("nil     ", 3) || !isAtEndOfValue {
        return false
      }
      seen.insert(.value)
    } else if skip(":time   ", 6) {
      guard !seen.contains(.time), let number = number() else { return false }
      entry.rawTime = number
      seen.insert(.time)
    } else if skip(":index  ", 7) {
      guard !seen.contains(.index), let number = number() else { return false }
      entry.rawIndex = number
      seen.insert(.index)
    } else if skip(":process", 8) {
      guard skip("        ", 1), !seen.contains(.process), let number = number() else {
        return false
      }
      entry.rawProcess = number
      seen.insert(.process)
    } else if skip(":redeliv", 8), skip("ered    ", 5) {
      let isSet = skip("true    ", 4)
      guard !seen.contains(.redelivered), isSet || skip("false   ", 5), isAtEndOfValue else {
        return false
      }
      entry.redelivered = isSet
      seen.insert(.redelivered)
    } else {
      return false
    }
    return true
  }

  @inline(always)
  private mutating func type() -> JepsenType? {
    if skip(":invoke ", 7) { return .invoke }
    return skip(":ok     ", 3) ? .ok : nil
  }

  @inline(always)
  private mutating func function() -> JepsenFunction? {
    if skip(":enqueue", 8) { return .enqueue }
    if skip(":dequeue", 8) { return .dequeue }
    if skip(":read   ", 5) { return .read }
    return skip(":write  ", 6) ? .write : nil
  }

  /// Reads a whole value of at most fifteen digits, without a sign or a leading zero.
  @inline(always)
  private mutating func number() -> Int64? {
    let start = place
    var (count, value) = ByteWords.digits(at: start)
    if count == 8 {
      let rest = ByteWords.digits(at: start + 8)
      for _ in 0..<rest.count { value &*= 10 }
      (count, value) = (count &+ rest.count, value &+ rest.value)
    }
    let isWhole = count > 0 && count < 16 && (count == 1 || start.pointee != UInt8(ascii: "0"))
    guard isWhole, Self.endsValue(start[count]) else { return nil }
    place += count
    return Int64(truncatingIfNeeded: value)
  }

  @inline(always)
  private var isAtEndOfValue: Bool { Self.endsValue(place.pointee) }

  @inline(always)
  private static func endsValue(_ byte: UInt8) -> Bool {
    byte == UInt8(ascii: ",") || byte == UInt8(ascii: "}") || byte == UInt8(ascii: " ")
  }

  /// Skips the first `count` bytes of `word`, which has eight, if they come next.
  @inline(always)
  private mutating func skip(_ word: StaticString, _ count: Int) -> Bool {
    let difference = ByteWords.load(word.utf8Start) ^ ByteWords.load(place)
    guard difference &<< UInt64(truncatingIfNeeded: 64 &- count &* 8) == 0 else { return false }
    place += count
    return true
  }
}
