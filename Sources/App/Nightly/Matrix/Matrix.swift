import CanonicalJSON
import YAMLDocuments

/// The axes of a nightly file. `include` and `exclude` work as in GitHub Actions.
struct Matrix: Sendable {
  struct Axis: Sendable {
    var name: String
    /// Never empty.
    var values: [MatrixValue]
  }

  /// The most combinations of the axes, before `exclude`.
  static let mostCombinations = 10_000

  /// The options that all cells share.
  var shared: [MatrixValue] = []
  var axes: [Axis] = []
  private var include: [[MatrixValue]] = []
  private var exclude: [[MatrixValue]] = []
  private let file: String
  private let line: Int?

  /// Every value that the file names.
  var values: [MatrixValue] {
    let ofAxes: [MatrixValue] = axes.flatMap(\.values)
    return shared + ofAxes + Array((include + exclude).joined())
  }

  init(_ root: JSONReader, in document: YAMLDocument) throws {
    file = document.file
    line = document.line(of: root.path + ".matrix")
    if let options = try root.optional("options") {
      shared = try MatrixValue.all(in: options, of: document)
    }
    let matrix = try root.optional("matrix") ?? JSONReader(.object([]), path: root.path)
    for (name, reader) in try MatrixValue.options(in: matrix) {
      if name == "include" || name == "exclude" { continue }
      let values = try Self.values(ofAxis: name, reader, in: document)
      let areMaps = values.allSatisfy { $0.isMap }
      if let twice = shared.first(where: { $0.name == name }), !(twice.isMap && areMaps) {
        throw error(at: twice.line, "\(name) is in both options and matrix; keep one of them")
      }
      axes.append(Axis(name: name, values: values))
    }
    for parent in [matrix, root] {
      include += try Self.entries("include", of: parent, in: document)
      exclude += try Self.entries("exclude", of: parent, in: document)
    }
  }

  /// A list has a value per element. A map whose members are lists has one per combination.
  private static func values(
    ofAxis name: String, _ reader: JSONReader, in document: YAMLDocument
  ) throws -> [MatrixValue] {
    var readers = [reader]
    if case .array = reader.value { readers = try reader.array() }
    if case .object(let members) = reader.value {
      var maps: [[JSONMember]] = [[]]
      for member in members {
        var choices = [member.value]
        if case .array(let elements) = member.value { choices = elements }
        guard maps.count * choices.count <= mostCombinations else {
          throw reader.mismatch(expected: "at most \(mostCombinations) combinations")
        }
        maps = maps.flatMap { map in choices.map { map + [JSONMember(member.name, $0)] } }
      }
      readers = maps.map { JSONReader(.object($0), path: reader.path) }
    }
    guard !readers.isEmpty else {
      throw JSONError.field(
        path: reader.path, found: "an empty list", expected: "at least one value")
    }
    return try readers.flatMap { try MatrixValue(name, $0, in: document).alternatives }
  }

  private static func entries(
    _ key: String, of parent: JSONReader, in document: YAMLDocument
  ) throws -> [[MatrixValue]] {
    guard let list = try parent.optional(key) else { return [] }
    return try list.oneOrMore.map { entry -> [MatrixValue] in
      let values = try MatrixValue.all(in: entry, of: document)
      guard !values.isEmpty else { throw entry.mismatch(expected: "at least one option") }
      return values
    }
  }

  /// The options of each cell, the shared ones first. Options that are not given are left out.
  func combinations() throws -> [[MatrixValue]] {
    var originals = try product()
    for entry in exclude {
      try check(exclusion: entry)
      for values in Self.perScenario(entry) {
        originals.removeAll { cell in
          values.allSatisfy { value in cell.contains { value.covers($0) } }
        }
      }
    }
    var added: [[MatrixValue]] = []
    let hasScenarios = axes.contains { $0.name == MatrixValue.scenario }
    for entry in include.flatMap({ hasScenarios ? Self.perScenario($0) : [$0] }) {
      let extra = entry.filter { value in !axes.contains { $0.name == value.name } }
      let onAxes = entry.filter { value in axes.contains { $0.name == value.name } }
      let matching = originals.indices.filter { place in
        onAxes.allSatisfy { value in
          originals[place].contains { $0.name == value.name && $0.text == value.text }
        }
      }
      for place in matching { originals[place] = Self.merge(extra, into: originals[place]) }
      if matching.isEmpty { added.append(entry) }
    }
    if axes.isEmpty, include.isEmpty, !shared.isEmpty { added = [[]] }
    guard !originals.isEmpty || !added.isEmpty else {
      throw error(
        at: line,
        axes.isEmpty
          ? "the matrix is empty; give it an axis, such as matrix: {scenario: [kill-leader]}"
          : "exclude removes every cell of the matrix")
    }
    let cells = (originals + added).map { withSharedOptions($0) }
    return cells.flatMap { cell in Self.perScenario(cell.filter { !$0.items.isEmpty }) }
  }

  private func withSharedOptions(_ cell: [MatrixValue]) -> [MatrixValue] {
    let own = cell.map { value -> MatrixValue in
      guard let base = shared.first(where: { $0.name == value.name }) else { return value }
      return value.overlaying(base)
    }
    return Self.merge(own, into: shared)
  }

  private func product() throws -> [[MatrixValue]] {
    var cells: [[MatrixValue]] = axes.isEmpty ? [] : [[]]
    for axis in axes {
      guard cells.count * axis.values.count <= Self.mostCombinations else {
        throw error(
          at: line,
          "the axes have more than \(Self.mostCombinations) combinations; use fewer values")
      }
      cells = cells.flatMap { cell in axis.values.map { cell + [$0] } }
    }
    return cells
  }

  /// An entry that can match nothing is a typing error.
  private func check(exclusion entry: [MatrixValue]) throws {
    for written in entry {
      guard let axis = axes.first(where: { $0.name == written.name }) else {
        let names = axes.map(\.name)
        throw error(
          at: written.line,
          "exclude names \"\(written.name)\", which is not an axis of the matrix"
            + NearestName.suggestion(for: written.name, among: names))
      }
      for value in written.alternatives where !value.isOptional {
        if axis.values.contains(where: { value.covers($0) }) { continue }
        var hint = NearestName.suggestion(for: value.shown, among: axis.values.map(\.shown))
        if value.items.count > 1, !value.isMap { hint = "; use one entry per value" }
        throw error(
          at: value.line,
          "exclude names \"\(value.shown)\", which is not a value of the axis \(axis.name)\(hint)")
      }
    }
  }

  /// The same options once for each scenario that they name.
  private static func perScenario(_ values: [MatrixValue]) -> [[MatrixValue]] {
    guard let scenario = values.first(where: { $0.name == MatrixValue.scenario }) else {
      return [values]
    }
    return scenario.alternatives.map { merge([$0], into: values) }
  }

  private static func merge(_ values: [MatrixValue], into base: [MatrixValue]) -> [MatrixValue] {
    var merged = base
    for value in values {
      if let place = merged.firstIndex(where: { $0.name == value.name }) {
        merged[place] = value
      } else {
        merged.append(value)
      }
    }
    return merged
  }

  private func error(at line: Int?, _ problem: String) -> DocumentError {
    DocumentError(file: file, line: line, problem: problem)
  }
}

extension JSONReader {
  /// The elements of a list, or the value itself if it is not one.
  var oneOrMore: [JSONReader] { (try? array()) ?? [self] }
}
