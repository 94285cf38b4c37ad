import Environment
import Judging
import Operations
import Program
import Store

/// The signs that the nodes found in the saved states of a failed run.
struct StateEvidence {
  private static let headers = ["% stoat-states 1\n", "% stoat-states 2\n"]

  /// For each queue, what each node that reported on it has found.
  private var signs: [QueueID: [[Substring]]] = [:]
  private let nodeCount: Int

  init(in directory: RunDirectory, of nodes: [NodeID]) {
    self.init(files: nodes.map { try? Paths.text(of: directory.states(of: $0.description)) })
  }

  /// One text for each node; nil if it has none.
  init(files: [String?]) {
    nodeCount = files.count
    for case let text? in files where Self.headers.contains(where: { text.hasBytePrefix($0) }) {
      for line in text.textLines.dropFirst().prefix(while: { !$0.isEmpty }) {
        guard let match = line.wholeMatch(of: #/% queue (\d+):(.*)/#), let id = UInt32(match.1)
        else { continue }
        signs[QueueID(id), default: []].append(match.2.split(separator: " "))
      }
    }
  }

  func has(_ sign: KnownBug.StateSign, in queue: QueueID) -> Bool {
    signs[queue]?.joined().contains(sign.rawValue[...]) == true
  }

  /// A node without states may have the sign. A stuck process does not count for it, because that
  /// may be another bug.
  func allows(_ sign: KnownBug.StateSign, in queue: QueueID) -> Bool {
    signs[queue, default: []].count < nodeCount || has(sign, in: queue)
  }
}
