extension String {
  /// Decodes text in which `mark` and a number of so many digits stand for one byte.
  package init(unescaping text: [UInt8], mark: Unicode.Scalar, digits: Int, radix: Int) {
    var bytes: [UInt8] = []
    var rest = text[...]
    while let byte = rest.popFirst() {
      let number = String(decoding: rest.prefix(digits), as: UTF8.self)
      if byte == UInt8(ascii: mark), let escaped = UInt8(number, radix: radix) {
        bytes.append(escaped)
        rest = rest.dropFirst(digits)
      } else {
        bytes.append(byte)
      }
    }
    self.init(decoding: bytes, as: UTF8.self)
  }
}
