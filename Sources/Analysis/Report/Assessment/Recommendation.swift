import Configurations
import Harness
import Judging
import Operations

/// Whether the runs of an assessment support a move to quorum queues.
enum Recommendation: Hashable {
  case move
  /// Quorum queues violated a guarantee, or showed a known bug.
  case wait
  case none(because: String)

  init(_ assessment: Assessment) {
    let scenarios = assessment.scenarios.filter { $0.covers(.quorum) }
    let findings = scenarios.flatMap { $0.results(of: .quorum) }.map {
      RunFindings($0, for: .assessment)
    }
    let hasFailed = findings.flatMap(\.findings).contains {
      !$0.isExpected && [nil, .quorum].contains($0.signature.queueType)
    }
    let hasFault = scenarios.flatMap { $0.results(of: .quorum) }.contains {
      $0.run.faultCourses.contains(where: \.isProved)
    }
    let hasError = scenarios.flatMap(\.unfinished).contains { $0.state == .failed }
    if !assessment.isRabbitMQ {
      self = .none(because: "RabbitMQ was not tested")
    } else if hasFailed
      || scenarios.contains(where: { !$0.reproductions.isEmpty || $0.lost(.quorum) ?? 0 > 0 })
    {
      self = .wait
    } else if !hasFault {
      self = .none(because: "no fault was tested on quorum queues")
    } else if hasError || findings.contains(where: { $0.doubt != nil })
      || scenarios.contains(where: { $0.lost(.quorum) == nil })
    {
      self = .none(because: "the results are incomplete")
    } else if let shortfall = MoveEvidence(assessment).shortfall {
      self = .none(because: shortfall)
    } else if assessment.migration.trial?.outcome == .failed {
      self = .none(because: "the proposed definitions failed")
    } else {
      self = .move
    }
  }

  func headline(for assessment: Assessment) -> String {
    let version = Readable.printable(assessment.version(of: .quorum) ?? "")
    switch self {
    case .none(let reason): return "No recommendation: " + reason
    case .wait
    where assessment.results.contains { $0.run.judgement.application?.verdict == .invalid }:
      return "Recommendation: fix the application before you move"
    case .wait:
      return "Recommendation: review the failures of quorum queues on \(version) before you move"
    case .move:
      let lead =
        assessment.isSelection ? "Recommendation from the selected scenarios: " : "Recommendation: "
      let (place, actions) = (TestedRoute(assessment).place, QueueActions(assessment))
      let ready = actions?.count(.move) ?? 0
      guard let total = actions?.total, ready > 0 else {
        return lead + "use quorum queues \(place), with the tested settings"
      }
      let queues = Readable.counted(total, "queue")
      let share = ready < total ? "\(Readable.count(ready)) of \(queues)" : queues
      return lead + "move \(share) to quorum queues \(place)"
    }
  }
}
