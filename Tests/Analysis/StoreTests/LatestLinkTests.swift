import Glibc
import Testing

@testable import Store

@Suite struct LatestLinkTests {
  private func run(_ name: String, in scratch: Scratch) throws -> RunDirectory {
    try RunDirectory.makeDirectories(scratch.file("runs/\(name)"))
    let run = RunDirectory(existing: scratch.file("runs/\(name)"))
    try run.write(Array(name.utf8), to: run.results)
    return run
  }

  @Test func theLinkFollowsTheNewestRunAndSurvivesAMove() throws {
    let scratch = try Scratch()
    for name in ["a", "b"] { try LatestLink.update(to: run(name, in: scratch)) }
    try #require(rename(scratch.file("runs"), scratch.file("moved")) == 0)
    #expect(try SmallFile.read(scratch.file("moved/latest/results.json")) == Array("b".utf8))
  }

  @Test(arguments: [true, false]) func aFileOrDirectoryIsNeverReplaced(isFile: Bool) throws {
    let scratch = try Scratch()
    let newest = try run("a", in: scratch)
    let own = scratch.file(isFile ? "runs/latest" : "runs/latest/notes")
    if !isFile { try RunDirectory.makeDirectories(scratch.file("runs/latest")) }
    try SmallFile.replace(own, with: [7])
    #expect(throws: StoreError.self) { try LatestLink.update(to: newest) }
    #expect(try SmallFile.read(own) == [7])
  }

  @Test func theLinkCountsOnlyWithoutItsRun() throws {
    let scratch = try Scratch()
    let (first, second) = (try run("a", in: scratch), try run("b", in: scratch))
    try LatestLink.update(to: second)
    let link = scratch.file("runs/latest")
    #expect(LatestLink.distinct([link, first.path]) == [link, first.path])
    #expect(LatestLink.distinct([link, link + "/", second.path]) == [second.path])
  }
}
