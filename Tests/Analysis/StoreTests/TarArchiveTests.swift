import Hosts
import TestNeeds
import Testing

@testable import Store

/// Archives are exchanged with `tar` in both directions, within the limits.
struct TarArchiveTests {
  private static let mostlyZeros: [UInt8] = {
    var bytes = [UInt8](repeating: 0, count: 210_001)
    bytes[140_000] = 5
    return bytes
  }()
  private static let files: [(name: String, bytes: [UInt8])] = [
    ("plan.json", [1, 2, 3]), ("control/plan.json", []), ("nodes/\u{301}né.log", [4]),
    ("zeros", mostlyZeros),
    (String(repeating: "deep/", count: 20) + String(repeating: "x", count: 60), [6]),
  ]

  private let scratch: Scratch
  private let source: String
  private let target: String
  private let archive: String

  init() throws {
    let scratch = try Scratch()
    self.scratch = scratch
    source = scratch.file("run")
    target = scratch.file("out")
    archive = scratch.file("run.tar.gz")
    let deep = String(repeating: "/deep", count: 20)
    for path in [target, source + "/control", source + "/nodes", source + deep] {
      try RunDirectory.makeDirectories(path)
    }
    for file in Self.files { try SmallFile.replace("\(source)/\(file.name)", with: file.bytes) }
  }

  private func tar(_ arguments: [String]) async throws {
    let command = Command("/bin/tar", arguments, environment: ["PATH": "/usr/bin:/bin"])
    let result = try await LocalHost().run(command, timeout: .seconds(20))
    try #require(result.succeeded && result.errors.isEmpty, "\(result.errors)")
  }

  private func create(limits: TarArchive.Limits = TarArchive.Limits()) throws {
    let names = Self.files.map { $0.name }
    try TarArchive.create(archive, files: names, from: source, root: "run", limits: limits)
  }

  private func expectFiles(in directory: String) throws {
    for file in Self.files {
      let isEqual = try SmallFile.read("\(directory)/\(file.name)") == file.bytes
      #expect(isEqual, "\(file.name)")
    }
  }

  /// Extracts into a new directory; nil if the archive is accepted.
  private func fault(
    of path: String, limits: TarArchive.Limits = TarArchive.Limits()
  ) throws -> TarArchive.Fault? {
    LocalHost().remove(target)
    try RunDirectory.makeDirectories(target)
    do {
      _ = try TarArchive.extract(path, into: target, limits: limits)
      return nil
    } catch let fault as TarArchive.Fault {
      return fault
    }
  }

  @Test(arguments: ["gnu", "ustar", "posix"]) func readsWhatTarWrites(format: String) async throws {
    try await tar(["-czf", archive, "--format=\(format)", "-C", source, "."])
    #expect(TarArchive.isArchive(archive))
    let members = try TarArchive.extract(archive, into: target)
    #expect(members.filter { !$0.isDirectory }.count == Self.files.count)
    try expectFiles(in: target)
  }

  @Test func writesWhatTarReads() async throws {
    try create()
    try await tar(["-xf", archive, "-C", target])
    try expectFiles(in: target + "/run")
    #expect(try fault(of: archive) == nil)
    try expectFiles(in: target + "/run")
  }

  @Test func truncationAndCorruptionAreRefused() throws {
    try create()
    let bytes = try SmallFile.read(archive)
    var wrongCRC = bytes
    wrongCRC[bytes.count - 8] ^= 1
    var variants: [[UInt8]] = [wrongCRC, bytes + [0, 1], bytes + bytes]
    for length in [0, 1, 20, bytes.count / 2, bytes.count - 1] {
      variants.append(Array(bytes.prefix(length)))
    }
    for variant in variants {
      try SmallFile.replace(archive, with: variant)
      #expect(try fault(of: archive) != nil, "\(variant.count) of \(bytes.count) bytes")
    }
    try SmallFile.replace(archive, with: bytes + [0, 0, 0])
    #expect(try fault(of: archive) == nil)
  }

  @Test(
    .needs(.time),
    arguments: [
      "7 members", "1000 bytes per file", "210002 bytes in total", "99 bytes per name",
    ])
  func aLimitIsNamedWhenReadingAndWriting(limit: String) throws {
    var limits = TarArchive.Limits()
    if limit.hasSuffix("members") { limits.members = 7 }
    if limit.hasSuffix("file") { limits.memberBytes = 1_000 }
    if limit.hasSuffix("total") { limits.totalBytes = 210_002 }
    if limit.hasSuffix("name") { limits.nameBytes = 99 }
    #expect(throws: TarArchive.Fault.self) { try create(limits: limits) }
    // The failed attempt left no file.
    try create()
    let refusal = try #require(try fault(of: archive, limits: limits))
    #expect(refusal.description.contains(limit), "\(refusal)")
  }
}
