import Planning
import Harness
import Judging
import Operations
import Scenarios

extension ScenarioDraft {
  /// The draft with the requirement that makes a run invalid if it shows the finding.
  ///
  /// Only `clean-logs`, `replicas-agree` and `no-orphans` can be findings without being required.
  /// A draft in which the violation already counts stays as it is.
  func failing(on signature: FindingSignature) -> ScenarioDraft {
    let candidates: [Guarantee] = [.cleanLogs, .replicasAgree, .noOrphans]
    guard let guarantee = candidates.first(where: { $0.rawValue == signature.guarantee }) else {
      return self
    }
    let kind = signature.queueType
    let planned: [QueuePlan] = (try? plan(seed: 1))?.queues ?? []
    let queues = planned.filter { kind == nil || $0.kind == kind }
    if queues.allSatisfy({ $0.requirements.concern(guarantee) }) { return self }
    var draft = self
    draft.requirements.removeAll { $0.guarantee == guarantee && !$0.isRequired }
    let change = RequirementChange(kind: kind, guarantee: guarantee, isRequired: true)
    draft.requirements.insert(change, at: 0)
    return draft
  }
}
