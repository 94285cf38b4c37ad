/// The decompressed bytes of a .tar.gz file. It keeps the most recent ones, so that the reader can
/// check the headers that libarchive consumed.
final class TarStream {
  /// Bounds both the headers of one member and the padding after the last one.
  private static let retainedLimit = 4 << 20

  private let file: OpenFile
  private let decoder: GzipDecoder
  private var fileOffset = 0
  private var input: ArraySlice<UInt8> = []
  private var retained: [UInt8] = []
  /// The position of the first retained byte.
  private var retainedStart = 0

  init(_ path: String) throws {
    file = try OpenFile.reading(path)
    decoder = try GzipDecoder()
    var start: [UInt8] = []
    try file.read(at: 0, count: TarHeaders.blockBytes, into: &start)
    // A gzip header has room for a tar header, and GNU tar then does not decompress the file.
    guard start.starts(with: Gzip.magic), !TarHeaders.hasMagic(start) else {
      throw TarArchive.Fault.damaged("it is not compressed with gzip")
    }
  }

  /// The next bytes, at most `GzipDecoder.chunkBytes`; none at the end of the file.
  func next() throws -> [UInt8] {
    guard retained.count <= Self.retainedLimit else {
      throw TarArchive.Fault.tooLarge("\(Self.retainedLimit >> 20) MiB of headers or padding")
    }
    while true {
      if input.isEmpty { try refill() }
      if decoder.isBetweenMembers, input.isEmpty || input.first == 0 {
        try skipZeros()
        return []
      }
      let chunk = try decode()
      retained += chunk
      if !chunk.isEmpty { return chunk }
    }
  }

  /// The retained bytes between two positions.
  func bytes(from start: Int, to end: Int) -> [UInt8] {
    precondition(start >= retainedStart, "these bytes were discarded")
    return Array(retained.dropFirst(start - retainedStart).prefix(max(0, end - start)))
  }

  func discard(before position: Int) {
    let count = min(max(0, position - retainedStart), retained.count)
    retained.removeFirst(count)
    retainedStart += count
  }

  /// Reads the rest, which also checks the CRC. It must be the end marker and zero padding.
  func requireEnd(at position: Int) throws {
    discard(before: position)
    var chunk = retained
    repeat {
      guard chunk.allSatisfy({ $0 == 0 }) else {
        throw TarArchive.Fault.damaged("there is data after the last member")
      }
      chunk = try next()
    } while !chunk.isEmpty
    guard retained.count >= 2 * TarHeaders.blockBytes else {
      throw TarArchive.Fault.damaged("the end marker is missing")
    }
  }

  private func decode() throws -> [UInt8] {
    do throws(Gzip.Fault) {
      return try decoder.decode(&input)
    } catch {
      guard case .damaged(let problem) = error else { throw error }
      throw TarArchive.Fault.damaged("gzip: \(problem)")
    }
  }

  private func refill() throws {
    var bytes: [UInt8] = []
    try file.read(at: fileOffset, count: GzipDecoder.chunkBytes, into: &bytes)
    fileOffset += bytes.count
    input = bytes[...]
  }

  /// gzip ignores zeros after its last member, and nothing else.
  private func skipZeros() throws {
    while !input.isEmpty {
      guard input.allSatisfy({ $0 == 0 }) else {
        throw TarArchive.Fault.damaged("there is data after the compressed stream")
      }
      try refill()
    }
  }
}
