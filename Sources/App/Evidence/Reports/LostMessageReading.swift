package import Judging
import Operations
import Report
import Store

extension LostMessages {
  /// The messages that the run in `result` lost, read from the history in its directory.
  ///
  /// A kind of queue is left out where the missing messages are not just what the run counts as
  /// lost, and all are if the history cannot be read.
  package init(of run: RunResult) {
    self.init()
    let isLossy = run.queues.contains { ($0.losses?.total ?? 0) > 0 }
    var confirms: ConfirmTrace?
    if isLossy {
      let directory = RunDirectory(existing: run.identity.directory)
      guard let reader = try? HistoryFile.open(directory.history) else { return }
      var trace = ConfirmTrace(queues: reader.header.queues, clients: reader.header.clients)
      guard (try? reader.forEach { trace.observe($0) }) != nil else { return }
      confirms = trace
    }
    for kind in run.kinds {
      var messages: Set<MessageID> = []
      let isKnown = run.queues(of: kind).allSatisfy { queue in
        guard let losses = queue.losses else { return false }
        if losses.total == 0 { return true }
        guard let missing = confirms?.missingMessages(of: queue.description.id, losses: losses),
          missing.count == losses.total
        else {
          return false
        }
        messages.formUnion(missing)
        return true
      }
      if isKnown { ofKind[kind] = messages }
    }
  }

  /// The messages that runs lost, by directory; only of those whose plan ran more than once.
  package static func ofRepeats(in results: [CompareResult]) -> [String: LostMessages] {
    var runs: [RunSeed: Int] = [:]
    for result in results { runs[RunSeed(result), default: 0] += 1 }
    var lost: [String: LostMessages] = [:]
    for result in results where runs[RunSeed(result), default: 0] > 1 {
      lost[result.run.identity.directory] = LostMessages(of: result.run)
    }
    return lost
  }
}
