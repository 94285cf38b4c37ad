/// Names cells by their scenario, their system, and the options in which they differ.
package enum CellLabels {
  /// A distinct label for each cell, such as `kill-leader, embedded, nodes 5`.
  package static func labels(of cells: [Cell]) -> [String] {
    let shown = cells.map { cell in
      cell.settings.map { Cell.Setting(MatrixValue.shownName($0.name), $0.value) }
    }
    let common = (shown.first ?? []).filter { setting in shown.allSatisfy { $0.contains(setting) } }
    let labels = shown.map { label(of: $0, common: common) }
    var counts: [String: Int] = [:]
    for label in labels { counts[label, default: 0] += 1 }
    return zip(cells, labels).map { cell, label in
      counts[label] == 1 ? label : "\(label) (\(cell.id))"
    }
  }

  /// The label of one cell; `common` are the settings that all cells have.
  package static func label(of settings: [Cell.Setting], common: [Cell.Setting] = []) -> String {
    let leading = ["scenario", "system", "rabbitmq"]
    let first: [Cell.Setting] = leading.compactMap { name in settings.first { $0.name == name } }
    let rest = settings.filter { !leading.contains($0.name) && !common.contains($0) }
    let words = (first + rest).map { setting -> String in
      if setting.name == "scenario" || setting.name == "system" { return setting.value }
      return setting.value == "true" ? setting.name : "\(setting.name) \(setting.value)"
    }
    return words.joined(separator: ", ")
  }
}
