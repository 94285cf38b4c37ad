import Healing
import Program
import Environment
import Glibc
import Hosts
import Store

/// Removes the run directories of a search, and marks those whose nodes may still be running.
package struct ScratchRuns: Sendable {
  /// Holds an empty file for each directory in use; nil if the caller heals after a kill.
  private let markers: String?

  package init(markers: String? = nil) { self.markers = markers }

  func mark(_ directory: String) {
    guard let markers else { return }
    // Without its marker, stoat heal still finds the directory.
    try? SmallFile.replace("\(markers)/\(directory.lastPathName)", with: [])
  }

  func unmark(_ directory: String) {
    if let markers { unlink("\(markers)/\(directory.lastPathName)") }
  }

  /// Undoes what a run or cluster left behind, and removes its directory unless that fails. Returns
  /// what could not be undone.
  package func healAndRemove(_ directory: String) async -> [String] {
    let left = Paths.isDirectory(directory) ? await AbandonedRun.heal(directory) : []
    guard left.isEmpty else { return left }
    await onOwnThread { LocalHost().remove(directory) }
    unmark(directory)
    return []
  }

  /// Cleans up after a process that was killed. Returns what could not be undone.
  package func healMarked(in runsDirectory: String) async -> [String] {
    var left: [String] = []
    for name in markers.flatMap({ Paths.readableEntries(of: $0) }) ?? [] {
      left += await healAndRemove("\(runsDirectory)/\(name)")
    }
    return left
  }
}
