import CanonicalJSON
import Testing

@Suite struct JSONCodecTests {
  private struct Sample: Equatable, JSONRecord {
    var sizes: [Int]
    var name: String?
    var isNew = false

    static let codec = JSONCodec<Self>.object(StoredFormat("sample"), isStrict: true) { field in
      try field.derived("count", \.sizes.count, .count, from: "the sizes")
      return try Sample(
        sizes: field("sizes", \.sizes, .list(.integer(in: 1...9))),
        name: field("name", \.name, .optional(.string)),
        isNew: field("new", \.isNew, .bool, omitting: false))
    }
  }

  private static let text = #"{"format":"sample","version":1,"count":1,"sizes":[3],"name":null}"#

  private func read(_ text: String) throws(JSONError) -> Sample {
    try Sample(JSONReader(JSONValue(parsing: text), path: "$"))
  }

  @Test func oneDescriptionWritesAndReads() throws {
    #expect(Sample(sizes: [3]).json.text() == Self.text)
    #expect(try read(Self.text.replacing(#","name":null"#, with: "")) == Sample(sizes: [3]))
    let full = Sample(sizes: [1, 9], name: "a", isNew: true)
    #expect(try read(full.json.text()) == full)
  }

  @Test(arguments: [
    ("sample", "other", "$.format"), (#""version":1"#, #""version":2"#, "$.version"),
    ("[3]", "[10]", "$.sizes[0]"), ("[3]", "[3,3]", "$.count"), ("name", "nam", "$.nam"),
    (#""count":1,"#, "", "$.count"),
  ])
  func anErrorNamesItsKey(old: String, new: String, path: String) {
    let error = #expect(throws: JSONError.self) { try read(Self.text.replacing(old, with: new)) }
    #expect(error?.description.hasPrefix(path + ":") == true)
  }
}
