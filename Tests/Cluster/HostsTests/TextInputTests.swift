import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

@Suite(.needs(.processes)) struct TextInputTests {
  @Test func aFileIsDecodedUpToItsLimit() throws {
    let scratch = try ScratchDirectory()
    let path = try scratch.write("a.yaml", "\u{FEFF}a\r\n")
    #expect(try TextInput.read(path, limit: 6) == "a\n")
    let error = #expect(throws: TextInputError.self) { try TextInput.read(path, limit: 5) }
    #expect(error?.isUnreadable == false)
    #expect(error?.description.contains("the limit is 5 bytes") == true)
  }

  @Test func whatIsMissingOrADirectoryIsUnreadable() throws {
    let scratch = try ScratchDirectory()
    for path in [scratch.file("missing"), scratch.path] {
      let error = #expect(throws: TextInputError.self) { try TextInput.read(path, limit: 100) }
      #expect(error?.isUnreadable == true)
      #expect(error?.description.contains(path) == true)
    }
  }

  @Test func aPipeGivesTheSameTextTwice() throws {
    var ends: [Int32] = [0, 0]
    let status = pipe(&ends)
    try #require(status == 0)
    defer { close(ends[0]) }
    let written = write(ends[1], "abc", 3)
    close(ends[1])
    try #require(written == 3)
    let path = "/proc/self/fd/\(ends[0])"
    #expect(try TextInput.read(path, limit: 100) == "abc")
    #expect(try TextInput.read(path, limit: 100) == "abc")
  }
}
