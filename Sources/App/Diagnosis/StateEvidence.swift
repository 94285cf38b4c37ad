import Environment
import Judging
import Operations
import Program
import Store

/// The signs that the nodes found in the saved states of a failed run.
struct StateEvidence {
  private static let headers = (1...4).map { "% stoat-states \($0)\n" }

  /// For each queue, what each node that reported on it has found.
  private var signs: [QueueID: [[Substring]]] = [:]

  init(in directory: RunDirectory, of nodes: [NodeID]) {
    self.init(files: nodes.map { try? Paths.text(of: directory.states(of: $0.description)) })
  }

  /// One text for each node; nil if it has none.
  init(files: [String?]) {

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

}
