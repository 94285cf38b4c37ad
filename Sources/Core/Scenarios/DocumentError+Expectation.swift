package import YAMLDocuments

extension DocumentError {
  /// What a scenario expects cannot be read; `problem` says why.
  package init(expectationOf scenario: Scenario, problem: String) {
    let lines = scenario.yaml.split(separator: "\n", omittingEmptySubsequences: false)
    self.init(
      file: scenario.file, line: lines.firstIndex { $0.hasPrefix("expect") }.map { $0 + 1 },
      path: "scenario.expect", problem: problem)
  }
}
