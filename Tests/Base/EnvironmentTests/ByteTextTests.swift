import Environment
import Testing

@Suite struct ByteTextTests {
  @Test func aSeparatorBeforeACombiningMarkStillSeparates() {
    let path = "../\u{301}out/x"
    #expect(path.fields(separatedBy: "/") == ["..", "\u{301}out", "x"])
    #expect(path.cut(atFirst: "/")?.before == "..")
    #expect("a/b/\u{301}c".cut(atLast: "/")?.after == "\u{301}c")
    #expect("a/\u{301}c/".lastPathName == "\u{301}c")
    #expect("/\u{301}".contains(byte: "/"))
    #expect("/\u{301}".hasBytePrefix("/"))
    #expect("/\u{301}".removingBytePrefix("/") == "\u{301}")
    #expect("abc".cut(atLast: "/") == nil)
  }

  @Test(arguments: [
    ("a\r\nb\r\n", ["a", "b"]), ("a\n\nb", ["a", "", "b"]), ("", []), ("\n", [""]),
  ])
  func linesEndWithLFOrCRLF(text: String, lines: [String]) {
    #expect(text.textLines == lines)
  }
}
