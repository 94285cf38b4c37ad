/// The raw header blocks of one member, restricted to what libarchive and GNU tar read alike.
///
/// libarchive does not report everything that it parses. It skips global pax headers, which GNU tar
/// applies to later members; it calls unknown types regular files; and it honours a sparse map in a
/// regular file's header, which GNU tar ignores. So the blocks that it consumed are checked here:
/// at most one GNU long name or pax header, then the header of a directory or a regular file.
struct TarHeaders {
  static let blockBytes = 512
  private static let posixMagic = Array("ustar\u{0}00".utf8)
  private static let gnuMagic = Array("ustar  \u{0}".utf8)
  /// The pax keys that affect neither the content nor the type of a member.
  private static let paxKeys: Set<String> = [
    "path", "atime", "ctime", "mtime", "uid", "gid", "uname", "gname", "comment",
  ]

  let isDirectory: Bool
  let size: Int
  let hasPaxHeader: Bool
  /// The `path` of the pax header, which libarchive would normalize in a UTF-8 locale.
  let paxPath: [UInt8]?

  /// Whether `bytes` begin with a block that has the magic of a tar header.
  static func hasMagic(_ bytes: [UInt8]) -> Bool { bytes.dropFirst(257).starts(with: "ustar".utf8) }

  /// Checks `blocks`, which are all that precedes the data of the member `name`.
  init(_ blocks: [UInt8], name: String) throws(TarArchive.Fault) {
    var header = try Self.header(in: blocks, at: 0, name: name)
    var end = Self.blockBytes
    var path: [UInt8]?
    let isPax = header.type == "x"
    if isPax || header.type == "L" {
      let padded = (header.size + Self.blockBytes - 1) / Self.blockBytes * Self.blockBytes
      let body = blocks.dropFirst(end).prefix(padded)
      // GNU tar reads an unterminated long name on into the padding.
      guard body.dropFirst(header.size).allSatisfy({ $0 == 0 }) else {
        throw .damaged("the extended header of \"\(name)\" is followed by other data")
      }
      if isPax { path = try Self.path(inPax: body.prefix(header.size), name: name) }
      header = try Self.header(in: blocks, at: end + padded, name: name)
      end += padded + Self.blockBytes
    }
    guard header.type == "0" || header.type == "\0" || header.type == "5" else {
      throw .unsupported(name, feature: Self.feature(of: header.type))
    }
    guard end == blocks.count, header.type != "5" || header.size == 0 else {
      throw Self.malformed(name)
    }
    isDirectory = header.type == "5"
    size = header.size
    hasPaxHeader = isPax
    paxPath = path
  }

  static func malformed(_ name: String) -> TarArchive.Fault {
    .damaged("the header of \"\(name)\" is malformed")
  }

  private static func header(
    in blocks: [UInt8], at offset: Int, name: String
  ) throws(TarArchive.Fault) -> (type: Unicode.Scalar, size: Int) {
    let block = Array(blocks.dropFirst(offset).prefix(blockBytes))
    guard block.count == blockBytes else { throw malformed(name) }
    let magic = Array(block[257..<265])
    guard magic == posixMagic || magic == gnuMagic else {
      throw .damaged("the header of \"\(name)\" is in neither the POSIX nor the GNU format")
    }
    guard magic == posixMagic || block[386...].allSatisfy({ $0 == 0 }) else {
      throw .unsupported(name, feature: "is a sparse file")
    }
    guard let size = octal(block[124..<136]), octal(block[148..<156]) != nil else {
      throw malformed(name)
    }
    return (Unicode.Scalar(block[156]), size)
  }

  /// Octal digits between spaces and NULs. The two programs differ on every other notation.
  private static func octal(_ field: ArraySlice<UInt8>) -> Int? {
    let number = field.drop { $0 == 0x20 }
    let digits = number.prefix { $0 >= 0x30 && $0 <= 0x37 }
    guard number.dropFirst(digits.count).allSatisfy({ $0 == 0 || $0 == 0x20 }) else { return nil }
    return Int(String(decoding: digits, as: UTF8.self), radix: 8)
  }

  /// Checks all records. Each is `LENGTH KEY=VALUE` and a newline; LENGTH covers the whole record.
  private static func path(
    inPax records: ArraySlice<UInt8>, name: String
  ) throws(TarArchive.Fault) -> [UInt8]? {
    var path: [UInt8]?
    var rest = records
    while !rest.isEmpty {
      let digits = rest.prefix { $0 >= 0x30 && $0 <= 0x39 }
      guard let length = Int(String(decoding: digits, as: UTF8.self)), length <= rest.count else {
        throw malformed(name)
      }
      let record = rest.prefix(length).dropFirst(digits.count)
      let key = record.dropFirst().prefix { $0 != UInt8(ascii: "=") }
      guard record.first == 0x20, record.last == 0x0A, !record.contains(0),
        record.count > key.count + 3
      else { throw malformed(name) }
      let keyName = MemberTree.shown(Array(key))
      guard key.allSatisfy({ $0 < 0x80 }), paxKeys.contains(keyName) else {
        throw .unsupported(name, feature: "has the pax attribute \(keyName)")
      }
      if keyName == "path" { path = Array(record.dropFirst(key.count + 2).dropLast()) }
      rest = rest.dropFirst(length)
    }
    return path
  }

  private static func feature(of type: Unicode.Scalar) -> String {
    switch type {
    case "1": "is a hard link"
    case "2", "K": "is a symbolic link"
    case "3", "4": "is a device"
    case "6": "is a named pipe"
    case "S": "is a sparse file"
    case "g": "follows a global pax header"
    case "x", "L": "has more than one extended header"
    default: "has a header of type \(type.escaped(asASCII: true))"
    }
  }
}
