import CanonicalJSON
import Environment
package import Judging
import Program
import Report
import RunFiles
package import Store

/// The record, the reports and the manifest in the directory of an assessment.
package struct AssessmentFiles: Sendable {
  package static let pageName = "assessment.html"
  package static let markdownName = "assessment.md"
  package static let recordName = "assessment.json"
  /// Exists while the assessment can be resumed.
  package static let progressName = ".progress.json"

  package let collection: RunCollection

  package init(_ directory: RunDirectory) {
    collection = RunCollection(
      RunDirectory(existing: RunLinks.canonical(directory.path)), runsIn: "")
  }

  /// Nil if there is no assessment at `path`.
  package init?(at path: String) {
    guard !Paths.isFile(path + "/plan.json"),
      [Self.pageName, Self.recordName, Self.progressName].contains(where: {
        Paths.isFile("\(path)/\($0)")
      })
    else { return nil }
    self.init(RunDirectory(existing: path))
  }

  package func path(_ name: String) -> String { "\(collection.directory.path)/\(name)" }

  private var codec: JSONCodec<Assessment> {
    Assessment.codec { name in
      try StoredResults.requirePlans(
        of: StoredResults.read(in: collection.run(name)), in: collection.run(name))
    }
  }

  /// Once the assessment has ended, this writes its manifest too.
  package func write(_ assessment: Assessment) throws {
    for (name, text) in reports(of: assessment) + [
      (Self.recordName, codec.write(assessment).text(pretty: true))
    ] {
      try collection.directory.write(Array(text.utf8), to: path(name))
    }
    if !Paths.isFile(path(Self.progressName)) { try writeManifest(by: RunManifest.thisProgram) }
  }

  func read() throws -> Assessment {
    let text = try Paths.text(of: path(Self.recordName), limit: 512 << 20)
    return try codec.read(JSONReader(JSONValue(parsingLeniently: text), path: "assessment"))
  }

  func reports(of assessment: Assessment) -> [(name: String, text: String)] {
    let report = AssessmentReport(
      assessment, links: RunLinks(page: path(Self.pageName)).paths(to: assessment.results))
    return [
      (Self.pageName, report.html), (Self.markdownName, report.markdown),
      ("junit.xml", JUnitReport(assessment).text),
    ]
  }

  func manifest() throws -> RunManifest? {
    try RunManifest(in: collection.directory, format: .assessment)
  }

  @discardableResult
  private func writeManifest(by writer: String?) throws -> RunManifest {
    let manifest = try RunManifest(
      of: collection.directory, files: collection.content().files, format: .assessment,
      writer: writer)
    try manifest.write(to: collection.directory)
    return manifest
  }

  /// What a bundle holds. An assessment of an earlier release gets its manifest now.
  package func prepareBundle() throws -> RunCollection.Content {
    guard !Paths.isFile(path(Self.progressName)) else {
      throw CommandFailure.usage(
        "\(collection.directory.path): the assessment has not ended; wait for it, or finish it "
          + "with --resume"
      )
    }
    return try collection.content(listedIn: manifest() ?? writeManifest(by: nil))
  }
}
