import Environment
import Glibc
import Hosts
import Store
import TestNeeds
import TestSupport
import Testing

@testable import Evidence
@testable import Program

/// The bundle reader writes only into its scratch directory, and accepts only what `tar x` extracts
/// alike. `STOAT_BUNDLES` sets the number of random archives.
struct BundleReaderTests {
  private static let count =
    getenv("STOAT_BUNDLES").flatMap { UInt64(String(cString: $0)) } ?? 300
  private static let run = TarMember.run([("plan.json", [1]), ("report.md", [2]), ("é", [3])])
  private static let types: [Unicode.Scalar] = [
    "0", "0", "0", "\0", "5", "5", "1", "2", "6", "7", "S", "V", "D", "Z", "L", "K", "x", "g",
  ]

  private let folder: ScratchDirectory
  /// The scratch directory lies three levels below it, so that `..` stays in the test's folder.
  private let sandbox: String
  private let scratch: String
  private let bundle: String

  init() throws {
    let folder = try ScratchDirectory()
    self.folder = folder
    sandbox = folder.file("sandbox")
    scratch = folder.file("sandbox/a/b/scratch")
    bundle = folder.file("bundle.tar.gz")
  }

  /// Reads a bundle; the reason if it is refused.
  private func refusal(of bytes: [UInt8]) throws -> String? {
    LocalHost().remove(sandbox)
    try RunDirectory.makeDirectories(scratch)
    unlink(bundle)
    try OpenFile.creating(bundle).write(bytes)
    var reason: String?
    do {
      _ = try BundleAccess.unpack(bundle, into: scratch)
    } catch let failure as CommandFailure {
      #expect(failure.status == ExitStatus.corrupt)
      reason = failure.message
    }
    for (path, only) in [("", "a"), ("/a", "b"), ("/a/b", "scratch")] {
      #expect(LocalHost().directoryEntries(sandbox + path) == [only])
    }
    return reason
  }

  private func refusal(adding members: [TarMember]) throws -> String? {
    try refusal(of: TarMember.gzip(TarMember.archive(Self.run + members)))
  }

  /// The type and content of everything below a directory, by the bytes of its path.
  private func snapshot(of root: String, below path: String = "") throws -> [[UInt8]: String] {
    var found: [[UInt8]: String] = [:]
    for name in LocalHost().directoryEntries(root + path) {
      let inner = "\(path)/\(name)"
      var status = stat()
      lstat(root + inner, &status)
      let type = status.st_mode & S_IFMT
      let digest = try type == S_IFREG ? FileDigest.text(of: root + inner) : ""
      found[Array(inner.utf8)] = "\(type) \(digest)"
      if type == S_IFDIR { found.merge(try snapshot(of: root, below: inner)) { first, _ in first } }
    }
    return found
  }

  @Test(
    .needs(.time),
    arguments: [
      ("../\u{301}out.txt", "component"), ("run/../../out", "component"), ("run//x", "component"),
      ("run/./report.md", "component"), ("./run/report.md", "more than once"),
      ("run/report.md/x", "inside a file"), ("run/a\nb", "control character"),
      ("beside.txt", "outside the run"), ("run2/plan.json", "outside the run"),
      ("run/explained/1.svg", "not in the manifest"), ("run/e\u{301}", "not in the manifest"),
      ("run/manifest.json.new", "not in the manifest"),
    ])
  func anAddedFileIsRefused(name: String, reason: String) throws {
    let refusal = try #require(try self.refusal(adding: [TarMember(name, data: [3])]))
    #expect(refusal.contains(reason), "\(refusal)")
  }

  @Test(arguments: ["0", "1", "2", "5", "6", "7", "S", "Z"] as [Unicode.Scalar])
  func aSecondReportOfAnyTypeIsRefused(type: Unicode.Scalar) throws {
    var member = TarMember("run/report.md", type: type)
    member.link = "plan.json"
    #expect(try refusal(adding: [member]) != nil)
  }

  /// On each of these archives libarchive alone would see other files than GNU tar.
  @Test(.needs(.time)) func ambiguousHeadersAreRefused() throws {
    #expect(try refusal(adding: []) == nil)
    let renaming = TarMember.pax("path", Array("run/other".utf8), type: "g")
    var sparse = Self.run
    sparse[1].patch = (386, "00000000000\u{0}00000000001")
    var blankSize = TarMember("run/logs", type: "5")
    blankSize.patch = (124, "\u{0}0000001000")
    var unterminated = TarMember("././@LongLink", type: "L", data: Array("run/plan.json2".utf8))
    unterminated.patch = (124, "00000000015")
    let archives: [[TarMember]] = [
      [renaming] + Self.run, sparse, [blankSize] + Self.run, [unterminated] + Self.run,
    ]
    for (index, members) in archives.enumerated() {
      #expect(try refusal(of: TarMember.gzip(TarMember.archive(members))) != nil, "\(index)")
    }
  }

  @Test func aGzipHeaderThatIsATarHeaderIsRefused() throws {
    let packed = TarMember.gzip(TarMember.archive(Self.run))
    // An extra field of 500 bytes fills the first block.
    var first: [UInt8] = [0x1F, 0x8B, 8, 4, 0, 0, 0, 0, 0, 3, 0xF4, 1]
    first += [UInt8](repeating: 0, count: 500)
    let rest = Array(packed.dropFirst(10))
    #expect(try refusal(of: first + rest) == nil)
    first.replaceSubrange(257..<262, with: Array("ustar".utf8))
    #expect(try refusal(of: first + rest) != nil)
  }

  @Test(.needs(.time)) func whatIsAcceptedEqualsWhatTarExtracts() async throws {
    var accepted: UInt64 = 0
    for seed in 0..<Self.count {
      var draws = SeededGenerator(seed: seed, stream: 0xB0)
      var members = intactMembers(&draws)
      let changes = draws.index(of: 4)
      for _ in 0..<changes { change(&members, &draws) }
      let archive = TarMember.archive(members)
      let cut = draws.index(of: archive.count)
      let bytes = TarMember.gzip(Array(archive[..<cut])) + TarMember.gzip(Array(archive[cut...]))
      if let reason = try refusal(of: bytes) {
        #expect(changes > 0, "seed \(seed): \(reason)")
        continue
      }
      accepted += 1
      let extracted = folder.file("tar")
      LocalHost().remove(extracted)
      try RunDirectory.makeDirectories(extracted)
      let command = Command(
        "/bin/tar", ["-xf", bundle, "-C", extracted], environment: ["PATH": "/usr/bin:/bin"])
      let result = try await LocalHost().run(command, timeout: .seconds(20))
      #expect(result.succeeded, "seed \(seed): \(result.errors)")
      #expect(try snapshot(of: scratch) == snapshot(of: extracted), "seed \(seed)")
    }
    #expect(accepted > Self.count / 8 && accepted < Self.count * 3 / 4)
  }

  private func intactMembers(_ draws: inout SeededGenerator) -> [TarMember] {
    let long = String(repeating: "long/", count: 12) + String(repeating: "n", count: 70)
    let paths = ["report.md", "control/plan.json", "a/\u{301}b", "é", "e\u{301}", "a b\\c", long]
    let sizes = [0, 1, 511, 512, 513, 3_000, 66_000]
    var files: [(path: String, data: [UInt8])] = [("plan.json", [1])]
    for path in paths where draws.chance(Ratio(1, in: 2)) {
      let byte = UInt8(draws.index(of: 3))
      files.append((path, [UInt8](repeating: byte, count: sizes[draws.index(of: sizes.count)])))
    }
    var members = TarMember.run(files)
    for path in ["./", "run/", "run/a", "run/empty/"] where draws.chance(Ratio(1, in: 2)) {
      members.append(TarMember(path, type: "5"))
    }
    for place in members.indices {
      members[place].naming = TarMember.Naming.allCases[draws.index(of: 3)]
    }
    return members.shuffled(using: &draws)
  }

  private func change(_ members: inout [TarMember], _ draws: inout SeededGenerator) {
    let place = draws.index(of: members.count)
    let type = Self.types[draws.index(of: Self.types.count)]
    switch draws.index(of: 8) {
    case 0: members[place].type = type
    case 1: members[place].data += [UInt8](repeating: 7, count: 1 + draws.index(of: 600))
    case 2: members[place].name = name(&draws)
    case 3: members[place].name.insert(contentsOf: [0x2E, 0x2F], at: 0)
    case 4:
      let keys = ["path", "size", "linkpath", "comment", "GNU.sparse.name"]
      let key = keys[draws.index(of: keys.count)]
      let value: [UInt8] = key == "size" ? [0x30] : name(&draws)
      let scope: Unicode.Scalar = draws.chance(Ratio(1, in: 2)) ? "x" : "g"
      members.insert(TarMember.pax(key, value, type: scope), at: place)
    default:
      var member = draws.chance(Ratio(1, in: 2)) ? members[place] : TarMember("")
      if member.name.isEmpty { member.name = name(&draws) }
      member.type = type
      member.link = draws.chance(Ratio(1, in: 2)) ? "run/plan.json" : sandbox
      members.insert(member, at: draws.index(of: members.count + 1))
    }
  }

  /// At most three components, or an absolute path inside the sandbox.
  private func name(_ draws: inout SeededGenerator) -> [UInt8] {
    let parts = ["run", "run", "..", "..", ".", "\u{301}", "\u{301}..", "a", "report.md"]
    var text = draws.chance(Ratio(1, in: 8)) ? sandbox + "/" : ""
    let count = text.isEmpty ? 1 + draws.index(of: 3) : 1
    for place in 0..<count { text += (place > 0 ? "/" : "") + parts[draws.index(of: parts.count)] }
    if draws.chance(Ratio(1, in: 5)) { text += "/" }
    var bytes = Array(text.utf8)
    if draws.chance(Ratio(1, in: 12)) { bytes.append(0xFF) }
    return bytes
  }
}
