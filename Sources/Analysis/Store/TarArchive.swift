/// Reads tar archives (POSIX ustar, with GNU's long names), whole ones in memory: files and their
/// places, and nothing else that such an archive may hold.
package struct TarArchive {
  /// A file of an archive.
  package struct Entry {
    /// Its path in the archive; it leads nowhere else.
    package var path: String
    /// Its bytes.
    package var content: ArraySlice<UInt8>
  }

  /// What is wrong with an archive.
  package enum Fault: Error, Hashable, CustomStringConvertible {
    /// It is cut, or no tar archive; why.
    case damaged(String)
    /// It has a path that leads out of where it is unpacked.
    case strayPath(String)

    /// For people.
    package var description: String {
      switch self {
      case .damaged(let reason): "no whole tar archive: \(reason)"
      case .strayPath(let path): "it has a file at \(path), which leads out of it"
      }
    }
  }

  private static let block = 512

  /// Its files, in their order.
  package private(set) var files: [Entry] = []

  /// Reads an archive.
  package init(_ bytes: [UInt8]) throws(Fault) {
    var place = 0
    var longName: String?
    while true {
      guard place + Self.block <= bytes.count else { throw .damaged("it ends without an end") }
      let header = bytes[place..<place + Self.block]
      if header.allSatisfy({ $0 == 0 }) { return }
      let sum = header.enumerated().reduce(0) { sum, byte in
        sum + ((148..<156).contains(byte.offset) ? 32 : Int(byte.element))
      }
      guard Self.number(header, 148, 8) == sum, let size = Self.number(header, 124, 12) else {
        throw .damaged("the header at \(place) is none")
      }
      let begin = place + Self.block
      guard size <= bytes.count - begin else { throw .damaged("a file ends behind it") }
      let content = bytes[begin..<begin + size]
      switch header[place + 156] {
      case UInt8(ascii: "L"): longName = Self.text(content)
      case UInt8(ascii: "0"), 0:
        let prefix = Self.text(header[(place + 345)..<(place + 500)])
        let name = Self.text(header[place..<(place + 100)])
        let path = longName ?? (prefix.isEmpty ? name : prefix + "/" + name)
        longName = nil
        let parts = path.split(separator: "/", omittingEmptySubsequences: false)
        if path.hasPrefix("/") || parts.contains("..") { throw .strayPath(path) }
        files.append(Entry(path: path, content: content))
      default: longName = nil
      }
      place = begin + (size + Self.block - 1) / Self.block * Self.block
    }
  }

  private static func text(_ bytes: ArraySlice<UInt8>) -> String {
    String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
  }

  /// An octal number in a field of a header.
  private static func number(_ header: ArraySlice<UInt8>, _ offset: Int, _ width: Int) -> Int? {
    let field = header[(header.startIndex + offset)..<(header.startIndex + offset + width)]
    let digits = field.drop { $0 == 32 }.prefix { (48...55).contains($0) }
    return Int(String(decoding: digits, as: UTF8.self), radix: 8)
  }
}
