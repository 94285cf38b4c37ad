import Environment

/// Carries numbers such as 1.5 through a `JSONValue`, which has only whole numbers. As a plain
/// string, such a value would change what a headers binding matches.
package enum DecimalNumbers {
  /// How the marked string begins in a JSON text.
  private static let mark = Array(#""\u0000number:"#.utf8)
  private static let (quote, backslash) = (UInt8(ascii: "\""), UInt8(ascii: "\\"))

  /// The JSON text with each such number as a marked string; nil if it has none.
  package static func marking(_ json: String) -> String? {
    var (result, number) = ([UInt8](), [UInt8]())
    var (isInString, isEscaped, hasAny) = (false, false, false)
    for byte in json.utf8 {
      if !isInString,
        number.isEmpty ? byte.isDigitByte || byte == UInt8(ascii: "-") : isNumeric(byte)
      {
        number.append(byte)
        continue
      }
      if !number.isEmpty {
        let isWhole = Int64(String(decoding: number, as: UTF8.self)) != nil
        result += isWhole ? number : mark + number + [quote]
        hasAny = hasAny || !isWhole
        number = []
      }
      if byte == quote, !isEscaped { isInString.toggle() }
      isEscaped = isInString && byte == backslash && !isEscaped
      result.append(byte)
    }
    return hasAny ? String(decoding: result, as: UTF8.self) : nil
  }

  /// The JSON text with each marked string as a number again.
  package static func unmarking(_ json: [UInt8]) -> [UInt8] {
    var (result, rest) = ([UInt8](), json[...])
    while let byte = rest.first {
      let number: ArraySlice<UInt8> =
        byte == quote && result.last != backslash && rest.starts(with: mark)
        ? rest.dropFirst(mark.count).prefix(while: isNumeric) : []
      if !number.isEmpty, rest[number.endIndex...].first == quote {
        result += number
        rest = rest[(number.endIndex + 1)...]
      } else {
        result.append(rest.removeFirst())
      }
    }
    return result
  }

  private static func isNumeric(_ byte: UInt8) -> Bool {
    byte.isDigitByte || "+-.eE".utf8.contains(byte)
  }
}
