import Hosts
import TestNeeds
import TestSupport
import Testing

@testable import Store

@Suite struct ProgramDigestTests {
  @Test(.needs(.time)) func aNoteCountsOnlyWhileTheFileIsUnchanged() async throws {
    let scratch = try ScratchDirectory()
    let host = LocalHost()
    let program = try scratch.write("program", "abc")
    // The digest of "abc" in FIPS 180-4.
    let digest = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
    #expect(ProgramDigest.text(of: program) == digest)

    let command = Command(
      ProjectFiles.root + "/scripts/build/note-digest", [program],
      environment: ["PATH": "/usr/bin:/bin"])
    try #require(try await host.run(command, timeout: .seconds(600)).succeeded)
    let note = try #require(host.readText(program + ".sha256"))
    try scratch.write("program.sha256", String(note.dropLast(9)))
    #expect(ProgramDigest.text(of: program) == digest)

    // A marker in place of the digest shows that the note is what is read.
    let marker = String(repeating: "0", count: 64)
    try scratch.write("program.sha256", note.replacing(digest, with: marker))
    #expect(ProgramDigest.text(of: program) == marker)

    // The kernel's file times advance in ticks of up to 10 ms.
    await host.pause(.milliseconds(20))
    try scratch.write("program", "abd")
    #expect(try ProgramDigest.text(of: program) == FileDigest.text(of: program))
  }
}
