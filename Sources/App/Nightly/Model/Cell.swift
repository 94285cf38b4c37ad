package import Execution

/// One configuration of a matrix, as a store records it. It holds no credentials.
package struct Cell: Hashable, Sendable {
  /// An option of `stoat compare`, without its dashes.
  package struct Setting: Hashable, Sendable {
    package var name: String
    package var value: String

    package init(_ name: String, _ value: String) {
      self.name = name
      self.value = value
    }
  }

  package var id: CellID
  /// What distinguishes the cell in its matrix, such as `kill-leader, embedded, nodes 5`.
  package var label: String
  /// The cell's options, in the order of the file.
  package var settings: [Setting]

  package init(id: CellID, label: String, settings: [Setting]) {
    self.id = id
    self.label = label
    self.settings = settings
  }
}

/// A validated cell, with the means to make its jobs.
package struct RunnableCell: Sendable {
  package var cell: Cell
  /// The job for a seed. Its spec includes a control run unless the cell has `no-control`.
  package var job: @Sendable (UInt64) throws -> RunRequest

  package init(_ cell: Cell, job: @escaping @Sendable (UInt64) throws -> RunRequest) {
    self.cell = cell
    self.job = job
  }
}
