import CanonicalJSON
import TestNeeds
import TestSupport
import Testing
import YAMLDocuments

@testable import Nightly

/// docs/nightly.schema.json has the keys and options that the program reads, and no others.
@Suite(.needs(.processes)) struct NightlySchemaTests {
  private let schema: JSONReader

  init() throws {
    let text = try ProjectFiles.text("docs/nightly.schema.json")
    schema = JSONReader(try JSONValue(parsing: text), path: "schema")
  }

  private func properties(_ path: String...) throws -> [(name: String, reader: JSONReader)] {
    try path.reduce(schema) { try $0.object($1) }.object("properties").members()
  }

  @Test func itHasTheKeysOfTheReader() throws {
    #expect(try properties().map { $0.name } == NightlyFile.keys)
    #expect(try properties("$defs", "accepted").map { $0.name } == AcceptedEntry.keys)
    let validator = SchemaValidator(root: schema.value)
    #expect(validator.words(at: "$defs/accepted/properties/guarantee") == AcceptedEntry.guarantees)
  }

  @Test func nightlyFilesKnowTheOptionsThatTheCommandsDeclare() throws {
    #expect(try Set(optionsOfCompare()).symmetricDifference(MatrixOption.ofCompare) == [])
    #expect(try Set(optionsOfExplore()).symmetricDifference(MatrixOption.ofExplore) == [])
  }

  @Test func itHasEveryOptionOfCompare() throws {
    let options = try optionsOfCompare().filter { MatrixOption.refusal(of: $0.name) == nil }
    let others = ["schedule", "queue-types", "seed", "include", "exclude"]
    let places = try [
      (properties("$defs", "options"), ""), (properties("properties", "matrix"), "-axis"),
    ]
    for (members, suffix) in places {
      let described = try members.filter { !others.contains($0.name) }.map { member -> String in
        let reference = try member.reader.string("$ref")
        return "\(member.name) \(reference)"
      }
      let expected = options.map { "\($0.name) #/$defs/\($0.form)\(suffix)" }
      #expect(Set(described).symmetricDifference(expected).isEmpty)
    }
  }

  static let files: [(String, Bool)] = [
    (NightlyFile.template, true),
    ("matrix: {kinds: [[quorum], null], set: {prefetch: [1, 2]}, resend: true}", true),
    ("matrix: {nodse: [3]}", false), ("matrix: {nodes: []}", false),
    ("matrix: {khepri: [1]}", false), ("accepted: [{guarantee: integrity}]", false),
  ]

  @Test(arguments: files)
  func itTellsValidFilesFromInvalidOnes(yaml: String, isValid: Bool) throws {
    let value = try YAMLDocument(yaml, file: "file", root: "nightly", allowsNull: true).value
    #expect(try SchemaValidator(root: schema.value).accepts(value) == isValid)
  }
}
