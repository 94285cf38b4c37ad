import Installation
import Program
import CanonicalJSON
import Environment
import Glibc
import Hosts
import Rehearsal
import Scenarios

/// One combination of a matrix, before `stoat compare` has checked it.
package struct MatrixCombination: Sendable {
  package let values: [MatrixValue]
  /// The options that the values set, with absolute paths. They may contain credentials.
  let assignments: [OptionAssignment]

  /// The same for `stoat compare`, with which a user repeats a run.
  package var arguments: [String] { assignments.flatMap(\.words) }

  package subscript(name: String) -> MatrixValue? { values.first { $0.name == name } }

  package func removing(_ name: String) -> MatrixCombination {
    MatrixCombination(
      values: values.filter { $0.name != name },
      assignments: assignments.filter { $0.key != name })
  }
}

extension NightlyFile {
  package static let mostCells = 1_000
  package static let mostRuns = 100_000

  /// Expands the matrix. `options` are those of `stoat compare`.
  package func combinations(options: [MatrixOption]) throws -> [MatrixCombination] {
    let names = options.map(\.name).filter { MatrixOption.refusal(of: $0) == nil }
    for value in matrix.values { try check(value, among: names, or: ["include", "exclude"]) }
    for value in acceptedValues { try check(value, among: names, or: AcceptedEntry.keys) }
    if explore != nil, matrix.values.isEmpty { return [] }
    let cells = try Self.asBadFile { try matrix.combinations() }
    guard cells.count <= Self.mostCells else {
      throw failure(
        at: nil, "the matrix has \(cells.count) cells; the limit is \(Self.mostCells)")
    }
    let runs = cells.count * (seeds?.count ?? 1)
    guard runs <= Self.mostRuns else {
      throw failure(
        at: nil, "the night has \(runs) runs; the limit is \(Self.mostRuns): use fewer seeds")
    }
    return try cells.map { values -> MatrixCombination in
      let assignments = try values.flatMap { try self.assignments(for: $0, options: options) }
      return MatrixCombination(values: values, assignments: assignments)
    }
  }

  /// `options` are those of `stoat explore`. The values may contain credentials.
  func assignments(of entry: ExploreEntry, options: [MatrixOption]) throws -> [OptionAssignment] {
    let names = options.map(\.name).filter { !ExploreEntry.reservedOptions.contains($0) }
    for value in entry.options where !names.contains(value.name) {
      let hint = NearestName.suggestion(for: value.name, among: names + ["queue-types"])
      throw failure(
        at: value.line,
        ExploreEntry.reservedOptions.contains(value.name)
          ? "\(value.name) does not apply to the options of explore in a night: remove it"
          : "unknown option \"\(value.name)\"\(hint); stoat explore --help-all lists them")
    }
    let given = entry.options.filter { !$0.items.isEmpty }
    return try given.flatMap { try assignments(for: $0, options: options) }
  }

  func assignments(ofRehearsal entry: [MatrixValue]) throws -> [OptionAssignment] {
    let options = OptionReader<RehearsalInput>.all.map(\.option)
    let names = options.map(\.name)
    for value in entry where !names.contains(value.name) {
      let hint = NearestName.suggestion(for: value.name, among: names)
      throw failure(at: value.line, "rehearse has no option \"\(value.name)\" in a night\(hint)")
    }
    return try entry.filter { !$0.items.isEmpty }.flatMap {
      try assignments(for: $0, options: options)
    }
  }

  /// A warning for each option of an `accepted` entry that no cell has.
  package func unmatchedAcceptances(among cells: [Cell]) -> [String] {
    let settings = cells.flatMap(\.settings)
    return acceptedValues.compactMap { value -> String? in
      let known = settings.filter { $0.name == value.name }.map(\.value)
      if known.contains(value.shown) { return nil }
      let hint = NearestName.suggestion(for: value.shown, among: known)
      let problem = "no cell has \(value.name): \(value.shown)\(hint), so the entry accepts nothing"
      return failure(at: value.line, problem).message
    }
  }

  private func check(_ value: MatrixValue, among names: [String], or keys: [String]) throws {
    if names.contains(value.name) { return }
    if let reason = MatrixOption.refusal(of: value.name) {
      throw failure(at: value.line, "\(value.name) is not an option of a cell; \(reason)")
    }
    let hint = NearestName.suggestion(
      for: value.name, among: names + keys + ["seeds", "queue-types"])
    throw failure(
      at: value.line,
      "unknown option \"\(value.name)\"\(hint); stoat compare --help-all lists them")
  }

  private func assignments(for value: MatrixValue, options: [MatrixOption]) throws
    -> [OptionAssignment]
  {
    guard let option = options.first(where: { $0.name == value.name }) else { return [] }
    if option.form == .flag {
      switch value.text.lowercased() {
      case "true", "yes", "on": return [OptionAssignment(key: value.name, option: option.name)]
      case "false", "no", "off":
        let inverse = "no-\(option.name)"
        guard options.contains(where: { $0.name == inverse }) else { return [] }
        return [OptionAssignment(key: value.name, option: inverse)]
      default:
        throw failure(at: value.line, "\(option.name) takes true or false, not \"\(value.shown)\"")
      }
    }
    if option.form == .single, value.isMap {
      throw failure(at: value.line, "\(option.name) takes a single value, not a map")
    }
    let items = option.form == .single ? [value.text] : value.items
    return try items.map { item in
      let text = try located(item, of: option, line: value.line)
      return OptionAssignment(key: value.name, option: option.name, value: text)
    }
  }

  /// The value with an absolute path if it names a file, by the rules of `stoat compare`.
  private func located(_ text: String, of option: MatrixOption, line: Int?) throws -> String {
    let full = absolute(text)
    let hasSlash = text.contains(byte: "/")
    var isPath = option.isPath
    switch option.name {
    case MatrixValue.scenario:
      if ScenarioLibrary.canonicalName(text) != nil { return text }
      guard hasSlash || text.contains(byte: ".") || Paths.isFile(full) else {
        let hint = NearestName.suggestion(
          for: text, among: ScenarioLibrary.names + [ScenarioLibrary.suiteName])
        throw failure(
          at: line, "unknown scenario \"\(text)\"\(hint); stoat scenarios lists the library")
      }
      isPath = true
    case "plugin":
      let isList = text.contains(byte: "[")
      isPath = ["enabled_plugins", "-"].contains(text) || (hasSlash && !isList)
      if Paths.isFile(full) { isPath = true }
    case "upgrade-to":
      isPath = hasSlash || (Paths.isDirectory(full) && !UnpackedRabbitMQ.has(text))
    default: break
    }
    guard isPath else { return text }
    guard text != TextInput.standardInput else {
      throw failure(at: line, "\(option.name) cannot read standard input in a night: name a file")
    }
    return full
  }

  /// Paths are relative to the file, or to the working directory if the file is a pipe.
  private func absolute(_ written: String) -> String {
    if written.hasBytePrefix("/") { return written }
    if let rest = written.removingBytePrefix("~/"), let home = getenv("HOME") {
      return String(cString: home) + "/" + rest
    }
    let name = written.removingBytePrefix("./") ?? written
    guard let directory = path.cut(atLast: "/")?.before, directory != ".", directory != "/dev",
      directory.lastPathName != "fd"
    else { return Paths.absolute(name) }
    return Paths.absolute("\(directory)/\(name)")
  }
}

extension NightlyFile.Seeds {
  var count: Int {
    switch self {
    case .fresh(let count): count
    case .fixed(let seeds): seeds.count
    }
  }
}
