import CanonicalJSON
import Testing

@Suite struct LenientParsingTests {
  @Test(arguments: [
    ("60000.0", "60000"), ("1e3", "1000"), ("-0.25", #""-0.25""#), ("\u{FEFF}[7]", "[7]"),
    ("99999999999999999999", #""99999999999999999999""#), (#"{"a":1,"a":2}"#, #"{"a":2}"#),
  ])
  func readsWhatOtherProgramsWrite(text: String, canonical: String) throws {
    #expect(try JSONValue(parsingLeniently: text).text() == canonical)
  }

  @Test(arguments: [#"{"a": Quince}"#, #"{"a": "b", "Quince"}"#, #"{"a": "b"Quince"}"#])
  func errorsQuoteNoValue(text: String) throws {
    let error = try #require(throws: JSONError.self) { try JSONValue(parsingLeniently: text) }
    #expect(!error.description.contains("Q"))
  }

  @Test(arguments: [("a", 2), ("b 1", 5), ("b 1 c", 6), ("b 1 d", 5), ("b 7", 3), ("a x", 2)])
  func findsTheLineOfAPath(path: String, line: Int) {
    let text = "{\n\"a\": 1.5,\n\"b\": [\n{},\n{\n\"c\": 2}]}"
    let steps = path.split(separator: " ").map { String($0) }
    #expect(JSONValue.line(of: steps, in: text) == line)
  }
}
