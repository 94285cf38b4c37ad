import Environment
import Generation
import Harness
import Judging
import Planning
package import Scenarios

extension ShrinkResult {
  /// How often the result fails, in a sentence.
  package var frequency: String {
    if !isReproduced { return "No trial showed the failure; only the original run did." }
    if repetitions == 0 { return "It failed in one trial, and was not run again." }
    let sentence = "It failed in \(failedRepetitions) of \(Readable.counted(repetitions, "run"))"
    return sentence + (draft == original ? "." : ", not counting the trial that selected it.")
  }

  /// The behaviours that remain, in a sentence for each group; empty if there never were any.
  package var behaviours: [String] {
    guard original.behaviourCount > 0 else { return [] }
    guard draft.behaviourCount > 0 else { return ["The failure needs none of the behaviours."] }
    return (try? draft.plan(seed: seed))?.behaviourSentences ?? []
  }

  /// What was removed, at what cost, and why the search ended.
  package var summary: String {
    let reason =
      switch ending {
      case .minimal: "nothing is left to try"
      case .budget: "the budget ended the search"
      case .interrupted: "the search was interrupted"
      case .error(let error): "trials could not be run: \(error)"
      }
    return "From \(original.sizeText) to \(draft.sizeText) in "
      + "\(Readable.counted(trials, "trial")) and \(Readable.duration(duration)); \(reason)."
  }
}

extension ScenarioDraft {
  fileprivate var behaviourCount: Int { groups.flatMap(\.behaviours).count }

  /// Such as `4 steps, 1 queue, 3 nodes, 20 s of load`.
  package var sizeText: String {
    let queues = groups.reduce(0) { $0 + $1.queues * $1.kinds.count }
    var parts = [
      Readable.counted(steps.count, "step"), Readable.counted(queues, "queue"),
      Readable.counted(nodes, "node"), "\(Readable.duration(load)) of load",
    ]
    if behaviourCount > 0 { parts.insert(Readable.counted(behaviourCount, "behaviour"), at: 1) }
    return parts.joined(separator: ", ")
  }
}
