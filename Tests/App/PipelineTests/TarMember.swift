import CZlib
import CanonicalJSON
import Digests

/// A member of a tar archive, encoded without any check, for tests of the bundle reader.
struct TarMember: Sendable {
  /// Where a member's name is stored.
  enum Naming: CaseIterable, Sendable {
    /// In the header if it fits, otherwise as `longName`.
    case header
    case longName, pax
  }

  var name: [UInt8]
  var type: Unicode.Scalar
  var data: [UInt8]
  var link = ""
  var naming = Naming.header
  /// Bytes that overwrite the header at an offset before its checksum is computed.
  var patch: (offset: Int, text: String)?

  init(_ name: String, type: Unicode.Scalar = "0", data: [UInt8] = []) {
    self.name = Array(name.utf8)
    self.type = type
    self.data = data
  }

  /// A pax header for the next member (`x`) or for all later ones (`g`).
  static func pax(_ key: String, _ value: [UInt8], type: Unicode.Scalar = "x") -> TarMember {
    var record = Array(" \(key)=".utf8)
    record += value
    record.append(0x0A)
    var length = record.count
    while length != record.count + String(length).utf8.count { length += 1 }
    return TarMember("pax", type: type, data: Array(String(length).utf8) + record)
  }

  /// The files of a run below `run/`, followed by their manifest.
  static func run(_ files: [(path: String, data: [UInt8])]) -> [TarMember] {
    let listed = files.map { file -> JSONValue in
      ["path": .string(file.path), "sha256": .string(SHA256Digest.of(file.data).description)]
    }
    let manifest: JSONValue = ["format": "stoat-manifest", "version": 1, "files": .array(listed)]
    var members = files.map { TarMember("run/" + $0.path, data: $0.data) }
    members.append(TarMember("run/manifest.json", data: manifest.bytes()))
    return members
  }

  /// The members and the end marker.
  static func archive(_ members: [TarMember]) -> [UInt8] {
    var bytes: [UInt8] = []
    for member in members { bytes += member.blocks }
    return bytes + [UInt8](repeating: 0, count: 1_024)
  }

  /// One gzip member without compression.
  static func gzip(_ bytes: [UInt8]) -> [UInt8] {
    var packed: [UInt8] = [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 3]
    func append(_ number: Int, width: Int) {
      for place in 0..<width { packed.append(UInt8(truncatingIfNeeded: number >> (8 * place))) }
    }
    for start in stride(from: 0, through: bytes.count, by: 0xFFFF) {
      let end = min(bytes.count, start + 0xFFFF)
      packed.append(start + 0xFFFF > bytes.count ? 1 : 0)
      append(end - start, width: 2)
      append(~(end - start), width: 2)
      packed += bytes[start..<end]
    }
    append(Int(crc32(0, bytes, UInt32(bytes.count))), width: 4)
    append(bytes.count, width: 4)
    return packed
  }

  var blocks: [UInt8] {
    var bytes: [UInt8] = []
    if naming == .pax {
      bytes = Self.pax("path", name).blocks
    } else if naming == .longName || name.count > 100 {
      bytes = TarMember("././@LongLink", type: "L", data: name + [0]).blocks
    }
    bytes += header
    bytes += data
    return bytes + [UInt8](repeating: 0, count: (512 - data.count % 512) % 512)
  }

  private var header: [UInt8] {
    var block = [UInt8](repeating: 0, count: 512)
    func put(_ bytes: [UInt8], at offset: Int) {
      block.replaceSubrange(offset..<offset + bytes.count, with: bytes)
    }
    func octal(_ number: Int, digits: Int) -> [UInt8] {
      let text = String(number, radix: 8)
      return Array((String(repeating: "0", count: digits - text.count) + text).utf8)
    }
    put(Array(name.prefix(100)), at: 0)
    put(octal(0o755, digits: 7), at: 100)
    put(octal(0, digits: 7), at: 108)
    put(octal(0, digits: 7), at: 116)
    put(octal(data.count, digits: 11), at: 124)
    put(octal(1_700_000_000, digits: 11), at: 136)
    put([UInt8](repeating: 0x20, count: 8), at: 148)
    put([UInt8(type.value)], at: 156)
    put(Array(link.utf8.prefix(100)), at: 157)
    let isPOSIX = naming == .pax || type == "x" || type == "g"
    put(Array((isPOSIX ? "ustar\u{0}00" : "ustar  ").utf8), at: 257)
    if let patch { put(Array(patch.text.utf8), at: patch.offset) }
    var sum = 0
    for byte in block { sum += Int(byte) }
    put(octal(sum, digits: 6) + [0], at: 148)
    return block
  }
}
