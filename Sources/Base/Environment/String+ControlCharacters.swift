extension String {
  /// The text without the control characters that a terminal would act on. Line feeds and tabs
  /// stay.
  package var removingControlCharacters: String {
    var kept: [UInt8] = []
    kept.reserveCapacity(utf8.count)
    for scalar in unicodeScalars {
      let isControl = scalar.value < 0x20 || (0x7F...0x9F).contains(scalar.value)
      if !isControl || scalar == "\n" || scalar == "\t" { UTF8.encode(scalar) { kept.append($0) } }
    }
    return String(decoding: kept, as: UTF8.self)
  }
}
