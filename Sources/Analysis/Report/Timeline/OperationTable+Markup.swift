import Encodings
import CZlib
import Judging

extension OperationTable {
  /// The table packed, as content of an element.
  var markup: Markup {
    var length = compressBound(uLong(bytes.count))
    var packed = [UInt8](repeating: 0, count: Int(length))
    let status = compress2(&packed, &length, bytes, uLong(bytes.count), 6)
    precondition(status == Z_OK, "zlib packs whatever fits into its own bound")
    return Markup(letters: Base64.encode(packed[..<Int(length)]))
  }
}
