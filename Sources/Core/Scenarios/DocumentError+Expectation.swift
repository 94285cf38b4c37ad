import Environment
package import YAMLDocuments

extension DocumentError {
  /// What a scenario expects cannot be read; `problem` says why.
  package init(expectationOf scenario: Scenario, problem: String) {
    let index = scenario.yaml.textLines.firstIndex { $0.lowercased().hasBytePrefix("expect") }
    self = DocumentError(
      file: scenario.file, line: index.map { $0 + 1 }, path: "scenario.expect", problem: problem
    ).withCause(in: scenario.yaml)
  }
}
