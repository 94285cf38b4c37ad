import Environment
import Hosts

/// What a 64-bit little-endian program or shared library asks of the dynamic loader.
struct ELFFile: Sendable {
  private enum Segment { static let (load, dynamic, interpreter) = (1, 2, 3) }
  private enum Tag {
    static let (needed, strings, rpath, runpath, versions) = (1, 5, 15, 29, 0x6FFF_FFFE)
  }

  private static let magic: [UInt8] = [0x7F, 0x45, 0x4C, 0x46, 2, 1]
  private static let maxTableBytes = 4096

  /// With all links followed.
  let path: String
  /// The dynamic loader, and the offset of its program header; nil in a library.
  private(set) var interpreter: (path: String, header: Int)?
  /// The RPATH or RUNPATH, and its offset.
  private(set) var searchPath: (text: String, offset: Int)?
  /// The names of the libraries that it needs.
  private(set) var libraries: [String] = []
  /// The symbol versions that it needs, such as `GLIBC_2.34`.
  private(set) var versions: [String] = []

  /// Nil if the file has another format.
  init?(at link: String) {
    guard let path = LocalHost().resolvedPath(link) else { return nil }
    self.path = path
    let header = bytes(at: 0, count: 64)
    guard header.starts(with: Self.magic) else { return nil }
    let segments = (0..<header.number(at: 56, size: 2)).map { index in
      let start = header.number(at: 32) + index * header.number(at: 54, size: 2)
      let fields = bytes(at: start, count: 56)
      return (
        header: start, type: fields.number(at: 0, size: 4), offset: fields.number(at: 8),
        address: fields.number(at: 16), size: fields.number(at: 32)
      )
    }
    if let segment = segments.first(where: { $0.type == Segment.interpreter }) {
      interpreter = (string(at: segment.offset), segment.header)
    }
    guard let dynamic = segments.first(where: { $0.type == Segment.dynamic }) else { return }
    readDynamicSection(bytes(at: dynamic.offset, count: dynamic.size)) { address in
      segments.first { $0.type == Segment.load && (0..<$0.size).contains(address - $0.address) }
        .map { $0.offset + address - $0.address }
    }
  }

  /// The directories of its search path on this machine.
  var searchDirectories: [String] {
    let origin = path.cut(atLast: "/")?.before ?? ""
    return (searchPath?.text ?? "").fields(separatedBy: ":").map {
      $0.replacing("${ORIGIN}", with: origin).replacing("$ORIGIN", with: origin)
    }
  }

  /// A search path is overwritten in place, so the new one cannot be longer.
  func hasRoom(forSearchPath text: String) -> Bool {
    text.utf8.count <= searchPath?.text.utf8.count ?? 0
  }

  /// Its content with another interpreter or search path. Nil keeps the present one.
  func content(interpreter newInterpreter: String?, searchPath newPath: String?)
    throws(SystemFailure) -> [UInt8]
  {
    guard var content = LocalHost().read(path, from: 0, limit: .max) else {
      throw SystemFailure(.unavailable, "could not read \(path): \(systemMessage())")
    }
    func overwrite(at offset: Int, with bytes: [UInt8]) throws(SystemFailure) {
      guard offset + bytes.count <= content.count else {
        throw SystemFailure(.unavailable, "\(path) is truncated: install it again")
      }
      content.replaceSubrange(offset..<offset + bytes.count, with: bytes)
    }
    if let newPath, let searchPath {
      precondition(hasRoom(forSearchPath: newPath), "the new search path fits")
      try overwrite(at: searchPath.offset, with: newPath.utf8 + [0])
    }
    // The kernel reads the interpreter's path by file offset, so no segment has to contain it.
    if let newInterpreter, let header = interpreter?.header {
      let text = newInterpreter.utf8 + [0]
      for (field, value) in [(8, content.count), (32, text.count)] {
        try overwrite(at: header + field, with: withUnsafeBytes(of: value.littleEndian, Array.init))
      }
      content += text
    }
    return content
  }

  private mutating func readDynamicSection(_ table: [UInt8], offsetOf: (Int) -> Int?) {
    let entries = stride(from: 0, to: table.count, by: 16)
      .map { (tag: table.number(at: $0), value: table.number(at: $0 + 8)) }
      .prefix { $0.tag != 0 }
    func value(_ tag: Int) -> Int? { entries.first { $0.tag == tag }?.value }
    guard let strings = value(Tag.strings).flatMap(offsetOf) else { return }
    libraries = entries.filter { $0.tag == Tag.needed }.map { string(at: strings + $0.value) }
    if let name = value(Tag.runpath) ?? value(Tag.rpath) {
      searchPath = (string(at: strings + name), strings + name)
    }
    guard let start = value(Tag.versions).flatMap(offsetOf) else { return }
    // Both kinds of record have the distance to the next one at byte 12.
    let needs = bytes(at: start, count: Self.maxTableBytes)
    func chain(from first: Int) -> [Int] {
      Array(
        sequence(first: first) { record in
          let distance = needs.number(at: record + 12, size: 4)
          return distance > 0 ? record + distance : nil
        })
    }
    versions = chain(from: 0).flatMap { chain(from: $0 + needs.number(at: $0 + 8, size: 4)) }
      .map { string(at: strings + needs.number(at: $0 + 8, size: 4)) }
  }

  private func bytes(at offset: Int, count: Int) -> [UInt8] {
    LocalHost().read(path, from: offset, limit: min(count, Self.maxTableBytes)) ?? []
  }

  private func string(at offset: Int) -> String {
    String(decoding: bytes(at: offset, count: .max).prefix { $0 != 0 }, as: UTF8.self)
  }
}

extension [UInt8] {
  /// A little-endian number; 0 beyond the end. No offset needs more than six bytes, and sums of
  /// such numbers cannot overflow.
  fileprivate func number(at offset: Int, size: Int = 6) -> Int {
    guard offset + size <= count else { return 0 }
    var (number, index) = (0, offset + size)
    while index > offset {
      index -= 1
      number = number << 8 | Int(self[index])
    }
    return number
  }
}
