import Glibc
import Store
import TestSupport
import Testing

@testable import RunFiles

struct ManifestFilesTests {
  @Test func aSocketOfAKilledNodeIsNotEvidence() throws {
    let scratch = try ScratchDirectory()
    let directory = RunDirectory(existing: scratch.file("run"))
    try RunDirectory.makeDirectories(directory.path)
    try SmallFile.replace(directory.plan, with: [1])
    try #require(mknod(directory.path + "/control.sock", S_IFSOCK | 0o600, 0) == 0)
    try RunManifest(of: directory).write(to: directory)
    #expect(RunManifest.files(in: directory) == ["plan.json"])
  }
}
