extension UInt8 {
  var isDigitByte: Bool { (0x30...0x39).contains(self) }
  var isLowercaseByte: Bool { (0x61...0x7A).contains(self) }
  var isLetterByte: Bool { (self | 0x20).isLowercaseByte }
  /// Whether this is an ASCII letter, a digit or `_`.
  var isWordByte: Bool { isDigitByte || isLetterByte || self == 0x5F }
  var isPrintableByte: Bool { (0x20...0x7E).contains(self) }
}
