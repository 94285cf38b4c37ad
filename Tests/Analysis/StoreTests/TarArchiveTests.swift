import Foundation
import Hosts
import Testing

@testable import Store

/// Archives are read as `tar` writes them.
struct TarArchiveTests {
  private let scratch: Scratch

  init() throws { scratch = try Scratch() }

  /// The archive that `tar` makes of these files.
  private func archive(_ files: [String: String], _ options: [String] = []) async throws -> [UInt8]
  {
    let folder = scratch.path + "/content"
    for (name, text) in files {
      let path = "\(folder)/\(name)"
      try FileManager.default.createDirectory(
        atPath: (path as NSString).deletingLastPathComponent, withIntermediateDirectories: true)
      try SmallFile.replace(path, with: Array(text.utf8))
    }
    let target = scratch.path + "/archive.tar"
    let result = try await LocalHost().run(
      Command("/bin/tar", ["-cf", target, "-C", folder] + options + ["."]), timeout: .seconds(20))
    #expect(result.succeeded, "\(result.errors)")
    return try SmallFile.read(target)
  }

  @Test(arguments: ["gnu", "ustar"]) func whatTarWrites(format: String) async throws {
    let long = String(repeating: "deep/", count: 20) + String(repeating: "x", count: 60)
    let files = [
      "plan.json": "{}", "control/plan.json": "",
      "nodes/n1/log": String(repeating: "a", count: 1_500),
      long: "far",
    ]
    let archive = try TarArchive(try await archive(files, ["--format=\(format)"]))
    let found = Dictionary(
      uniqueKeysWithValues: archive.files.map {
        (String($0.path.dropFirst(2)), String(decoding: $0.content, as: UTF8.self))
      })
    #expect(found == files)
  }

  @Test func whatIsCutIsSaid() async throws {
    let bytes = try await archive(["a": "text"])
    for length in [0, 100, 512, 1_000, 1_536] {
      #expect(throws: TarArchive.Fault.self, "\(length) bytes") {
        try TarArchive(Array(bytes.prefix(length)))
      }
    }
    var damaged = bytes
    damaged[3] ^= 1
    #expect(throws: TarArchive.Fault.self) { try TarArchive(damaged) }
  }

  @Test(arguments: ["../out", "/etc/out"]) func nothingLeadsOut(path: String) async throws {
    let bytes = try await archive(["a": "text"], ["-P", "--transform=s,^\\./a,\(path),"])
    #expect(throws: TarArchive.Fault.strayPath(path)) { try TarArchive(bytes) }
  }
}
