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

  @Test(arguments: [("aab", true), ("ab", true), ("", true), ("abc", false), ("ba", false)])
  func bytesAreFoundInARow(part: String, isFound: Bool) {
    #expect("aaab".contains(bytes: part) == isFound)
  }

  @Test(arguments: [(" a~", true), ("", true), ("\u{1F}", false), ("\u{7F}", false), ("é", false)])
  func printableASCII(text: String, isPrintable: Bool) {
    #expect(text.isPrintableASCII == isPrintable)
  }

  @Test(arguments: [
    ("a\r\nb\r\n", ["a", "b"]), ("a\n\nb", ["a", "", "b"]), ("", []), ("\n", [""]),
  ])
  func linesEndWithLFOrCRLF(text: String, lines: [String]) {
    #expect(text.textLines == lines)
  }
}
