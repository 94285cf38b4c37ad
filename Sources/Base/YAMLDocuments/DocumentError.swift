package import CanonicalJSON

/// What is wrong with a file that somebody wrote: where, what was found and what was expected.
package struct DocumentError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The file, as the user named it.
  package var file: String
  /// The line, counted from 1; nil where there is none to name.
  package var line: Int?
  /// The field, like `scenario.steps[3].target`; nil if the text as a whole is at fault.
  package var path: String?
  /// What was found and what was expected.
  package var problem: String
  /// Whether a command-line option is wrong, and not the file.
  package var isAboutOption: Bool

  /// An error.
  package init(
    file: String, line: Int?, path: String? = nil, problem: String, isAboutOption: Bool = false
  ) {
    self.isAboutOption = isAboutOption
    self.file = file
    self.line = line
    self.path = path
    self.problem = problem
  }

  /// A field that is not what it should be.
  package init(_ error: JSONError, in document: YAMLDocument) {
    let plain: DocumentError
    switch error {
    case .field(let path, let found, let expected):
      plain = DocumentError(
        file: document.file, line: document.line(of: path), path: path,
        problem: error.isMissingKey
          ? "missing required key" : "found \(found), expected \(expected)")
    case .syntax(let line, _, let problem):
      plain = DocumentError(file: document.file, line: line, problem: problem)
    }
    self = plain.withCause(in: document.text)
  }

  /// One line for people: `file:12: scenario.steps[3].target: found …, expected …`.
  package var description: String {
    let place = line.map { "\(file):\($0)" } ?? file
    return [place, path, problem].compactMap(\.self).joined(separator: ": ")
  }
}
