package import Applications
package import CanonicalJSON
package import Harness
import Operations
import Scans

/// What a run found about the user's programs, apart from what it found about the broker.
package struct ApplicationResult: Hashable, Sendable, JSONRecord {
  package let programs: [ApplicationRecord.Program]
  /// The most serious first.
  package let findings: [ApplicationFinding]

  package var verdict: Verdict { findings.map(\.kind.verdict).max() ?? .valid }

  package func findings(_ verdict: Verdict) -> [ApplicationFinding] {
    findings.filter { $0.kind.verdict == verdict }
  }

  package static let codec = JSONCodec<Self>.object { field in
    try Self(
      programs: field("programs", \.programs, .list(.record)),
      findings: field("findings", \.findings, .list(.record)))
  }
}

extension ApplicationFinding {
  /// Such as `program 1 had 12 messages lost without confirms`.
  package var clause: String {
    let words = kind.words
    return "program \(program + 1) "
      + (words.unit.map { "had \(Readable.counted(count, $0)) " } ?? "") + words.event
  }
}

extension RunJudgement {
  /// Why the run of an application cannot pass, although nothing may have failed.
  var applicationDoubts: [String] {
    guard let application else { return [] }
    var doubts = application.findings(.unknown).map { "\($0.clause) (\($0.example))" }
    let followed = queues.compactMap { $0.count(.attempts) }.reduce(0, +)
    if followed < ApplicationPlan.fewestMessages {
      doubts.append(
        "Stoat followed \(Readable.counted(followed, "message")), and a pass needs "
          + "\(ApplicationPlan.fewestMessages)"
      )
    }
    for fault in traffic where fault.queues.allSatisfy({ $0.publishes + $0.deliveries == 0 }) {
      doubts.append("fault \(fault.fault) (\(fault.name)) met no traffic of the application")
    }
    return doubts
  }
}
