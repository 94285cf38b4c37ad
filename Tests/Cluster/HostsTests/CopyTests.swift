import Environment
import Hosts
import TestNeeds
import Testing

/// Files on their way between every two kinds of hosts.
@Suite(.needs(.processes)) struct CopyTests {
  private func bytes(_ count: Int) -> [UInt8] {
    var draws = SeededGenerator(seed: UInt64(count))
    let words: [UInt64] = (0...count / 8).map { _ in draws.next() }
    return words.withUnsafeBytes { Array(UnsafeRawBufferPointer(rebasing: $0[..<count])) }
  }

  @Test(arguments: everyHost, everyHost)
  func filesArriveWhole(source: any Host, target: any Host) async throws {
    try await withDirectory(on: source) { directory in
      for (size, mode) in [(0, 0o600), (5, 0o755), (1 << 20, 0o400), (3_500_000, 0o644)] {
        let bytes = bytes(size)
        try await source.write(
          FilePiece(path: "\(directory)/a", bytes: bytes, mode: UInt32(mode)))
        try await target.write("earlier", to: "\(directory)/b", mode: 0o400)
        #expect(try await source.copy("\(directory)/a", to: target, at: "\(directory)/b") == size)
        #expect(
          try await target.sum(of: "\(directory)/b") == FileSum(bytes, mode: UInt32(mode)))
        #expect(try await target.read("\(directory)/b", from: 0, limit: size + 1) == bytes)
      }
      #expect(try await target.files(at: [directory]).first??.names == ["a", "b"])
    }
  }

  /// What fails leaves what was there, and nothing beside it.
  @Test(arguments: everyHost) func nothingOrTheWhole(host: any Host) async throws {
    try await withDirectory(on: host) { directory in
      let path = "\(directory)/file"
      try await host.write("earlier", to: path, mode: 0o600)
      let bytes = bytes(100)
      var piece = FilePiece(path: path, writer: 7, start: 0, bytes: bytes, whole: nil)
      try await host.write(piece)
      #expect(try await host.text(of: path) == "earlier")
      // The last piece is not the one that belongs to the file.
      piece.start = 100
      piece.whole = FileSum(bytes + bytes.reversed(), mode: 0o600)
      await #expect(throws: SystemFailure.self) { try await host.write(piece) }
      // Without what came before, a later piece is nothing.
      await #expect(throws: SystemFailure.self) { try await host.write(piece) }
      for missing in ["\(directory)/none", directory] {
        let failure = await #expect(throws: SystemFailure.self) {
          try await host.copy(missing, to: host, at: path)
        }
        #expect(failure?.kind == .unavailable)
      }
      await #expect(throws: SystemFailure.self) {
        try await host.copy(path, to: host, at: "\(directory)/none/file")
      }
      #expect(try await host.text(of: path) == "earlier")
      #expect(try await host.files(at: [directory]).first??.names == ["file"])
    }
  }

  /// The answer to the last piece may be lost: then it comes twice.
  @Test(arguments: everyHost) func theLastPieceMayComeTwice(host: any Host) async throws {
    try await withDirectory(on: host) { directory in
      let bytes = bytes(100)
      var piece = FilePiece(
        path: "\(directory)/file", writer: 7, start: 0, bytes: Array(bytes.prefix(60)), whole: nil)
      try await host.write(piece)
      piece.start = 60
      piece.bytes = Array(bytes.dropFirst(60))
      piece.whole = FileSum(bytes, mode: 0o600)
      try await host.write(piece)
      try await host.write(piece)
      #expect(try await host.read(piece.path, from: 0, limit: 1000) == bytes)
      #expect(try await host.files(at: [directory]).first??.names == ["file"])
    }
  }
}
