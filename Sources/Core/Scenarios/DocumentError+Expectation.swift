package import YAMLDocuments

extension DocumentError {
  /// What a scenario expects cannot be read; `problem` says why.
  package init(expectationOf scenario: Scenario, problem: String) {
    self = DocumentError(key: "expect", of: scenario, problem: problem).withCause(in: scenario.yaml)
  }

  /// A problem with a top-level key of a scenario, at the line of that key.
  package init(key: String, of scenario: Scenario, problem: String) {
    let path = "scenario.\(key)"
    let document = try? YAMLDocument(scenario.yaml, file: scenario.file, root: "scenario")
    self.init(file: scenario.file, line: document?.line(of: path), path: path, problem: problem)
  }
}
