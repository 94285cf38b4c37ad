import Environment
import Harness
import Hosts
import Store
import SystemControl
import TestNeeds
import TestSupport
import Testing

@testable import Execution
import Judging

/// What a report says of the program and the machine that made a run.
@Suite(.needs(.time)) struct SurroundingsTests {
  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
  }

  /// A commit is named only if the note is about the very file that runs.
  @Test func aCommitIsSaidOnlyIfItIsKnown() throws {
    let program = scratch.file("program")
    try SmallFile.replace(program, with: Array("abc".utf8))
    // The digest of "abc" in FIPS 180-4.
    let digest = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
    let known = [
      Setting("version", stoatVersion), Setting("program", "sha256:\(digest)"),
    ]
    let host = LocalHost()
    func settings() throws -> [Setting] {
      Surroundings.program(at: program, digest: try FileDigest.text(of: program), host)
    }
    #expect(try settings() == known)
    try SmallFile.replace(program + ".commit", with: Array("\(digest) 1a2b, with changes\n".utf8))
    #expect(try settings() == [known[0], Setting("commit", "1a2b, with changes"), known[1]])
    try SmallFile.replace(program, with: Array("abcd".utf8))
    #expect(try settings().map(\.name) == ["version", "program"])
    #expect(Surroundings.program(at: nil, digest: nil, host) == [known[0]])
  }

  @Test func theMachineIsDescribed() {
    let surroundings = Surroundings(of: LocalHost(), directory: scratch.path)
    let names = surroundings.settings.map(\.name)
    for name in ["kernel", "processors", "memory", "file system of the run"] {
      #expect(names.contains("machine of Stoat, \(name)"))
    }
    #expect(names.first == "Stoat, version")
    #expect(surroundings.settings.allSatisfy { !$0.value.isEmpty })
  }
}
