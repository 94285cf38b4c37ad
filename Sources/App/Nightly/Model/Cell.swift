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

    var namesHosts: Bool { name == "hosts" || name == "host" }
  }

  package var id: CellID
  /// What distinguishes the cell in its matrix, such as `kill-leader, embedded, nodes 5`.
  package var label: String
  /// The cell's options, in the order of the file.
  package var settings: [Setting]
  /// With remote hosts: an ID that does not depend on them, from which its findings take theirs.
  package var stableID: CellID?
  /// The ID with which its store first saw it, from which releases up to 0.4.0 derived those.
  package var firstID: CellID?

  /// Whether it is an earlier night's cell, perhaps on other hosts.
  func continues(_ earlier: Cell) -> Bool {
    guard let stableID, let other = earlier.stableID else {
      return [id, firstID].contains(earlier.id)
    }
    return stableID == other
  }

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
