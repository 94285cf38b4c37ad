/// A table without colours, for answers that are no report.
package struct PlainTable {
  /// One heading a column.
  package var headings: [String]
  /// The lines: a label, and one text a column.
  package var rows: [(label: String, cells: [String])]

  /// A table.
  package init(headings: [String], rows: [(label: String, cells: [String])]) {
    self.headings = headings
    self.rows = rows
  }

  /// The lines, none longer than `width` unless a single column is.
  package func lines(width: Int) -> [String] {
    TextTable(
      headings: headings,
      rows: rows.map { row in
        TextTable.Row(label: row.label, cells: row.cells.map { TextTable.Cell(text: $0) })
      }
    ).lines(TerminalStyle(colour: false, width: width))
  }
}
