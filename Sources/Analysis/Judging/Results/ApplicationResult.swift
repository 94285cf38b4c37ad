package import Applications
package import CanonicalJSON
package import Harness
import Environment
import Operations
import Scans

/// What a run found about the user's programs, apart from what it found about the broker.
package struct ApplicationResult: Hashable, Sendable, JSONRecord {
  package let programs: [ApplicationRecord.Program]
  /// The most serious first.
  package internal(set) var findings: [ApplicationFinding]
  /// Nil in the results of a release that did not follow dead letters.
  package var summary: ApplicationSummary?

  package var verdict: Verdict { findings.map(\.verdict).max() ?? .valid }

  /// The messages that are gone through the programs' own choices, unless that is intended.
  /// A lost message may also be a lost ID.
  package var lost: Int {
    let failures = findings(.invalid)
    return max(
      failures.filter(\.kind.isLoss).reduce(0) { $0 + $1.count },
      failures.filter { $0.kind == .neverCompleted }.reduce(0) { $0 + $1.count })
  }

  /// Such as `program 2 (consume.py)`.
  package func label(of program: Int) -> String {
    let name = programs.dropFirst(program).first.map { " (\(Readable.printable($0.name)))" }
    return "program \(program + 1)" + (name ?? "")
  }

  package func findings(_ verdict: Verdict) -> [ApplicationFinding] {
    findings.filter { $0.verdict == verdict }
  }

  package static let codec = JSONCodec<Self>.object { field in
    try Self(
      programs: field("programs", \.programs, .list(.record)),
      findings: field("findings", \.findings, .list(.record)),
      summary: field("messages", \.summary, .optional(.record), omitting: nil))
  }
}

extension ApplicationResult {
  /// A rehearsal also fails if a channel or a queue crashes, and no fault or upgrade explains it.
  /// Shovels and federation links crash by design whenever their connection is closed.
  init(_ losses: ApplicationLosses, timeline: RunTimeline) {
    var crashes: [ApplicationFinding] = []
    if let record = losses.migration?.record {
      crashes = timeline.unexplainedCrashes(ofQueuesAndChannels: true).map { text in
        var crash = ApplicationFinding(
          ofMigration: .brokerCrashed, "a node logged a crash: " + text)
        crash.isAccepted = record.accepted.contains(crash.kind.rawValue)
        return crash
      }
    }
    self.init(
      programs: losses.programs, findings: losses.findings + crashes, summary: losses.summary)
  }
}

extension RunTimeline {
  /// An outline of each distinct crash, either of queues and channels or of all other processes.
  package func unexplainedCrashes(ofQueuesAndChannels: Bool) -> [String] {
    unexplainedCrashRecords.compactMap(\.crash)
      .filter { ($0.signature != nil || $0.site(in: .mirrored) != nil) == ofQueuesAndChannels }
      .map(\.outlined.text).uniqued()
  }
}

extension ApplicationFinding {
  /// Such as `program 1 had 12 messages lost without confirms`.
  package var clause: String { clause(naming: "program \(program + 1)") }

  /// As `RunJudgement.doubts` has it.
  package var doubt: String { "\(clause) (\(example))" }

  /// The clause with the program's name.
  package func clause(in result: ApplicationResult?) -> String {
    result.map { clause(naming: $0.label(of: program)) } ?? clause
  }

  /// The same with any subject.
  package func clause(naming subject: String) -> String {
    let words = kind.words
    if kind.isAboutMigration { return "the migration " + words.event }
    if kind == .unsupportedProtocol { return "a command " + words.event }
    if kind == .helperFailed { return "a helper or generator " + words.event }
    if kind == .checkFailed || kind == .checkInconclusive { return "the check " + words.event }
    if kind.isAboutWork, let unit = words.unit {
      return Readable.counted(count, unit + " was", unit + "s were") + " " + words.event
    }
    return (kind.isAboutWork ? "the application" : subject) + " "
      + (words.unit.map { "had \(Readable.counted(count, $0)) " } ?? "") + words.event
  }
}

extension RunJudgement {
  /// Why the run of an application cannot pass, although nothing may have failed.
  var applicationDoubts: [String] {
    guard let application else { return [] }
    var doubts = traffic.filter { !isTested(by: $0) }.map {
      "fault \($0.fault) (\($0.name)) met no traffic of the application"
    }
    // A missing feature is the reason for all else.
    let unknown = application.findings(.unknown)
    if unknown.first?.kind.preventsTest == true { doubts = [] }
    doubts += unknown.map(\.doubt)
    let followed = queues.compactMap { $0.count(.attempts) }.reduce(0, +)
    if followed < ApplicationPlan.fewestMessages {
      doubts.append(
        "Stoat followed \(Readable.counted(followed, "message")), and a pass needs "
          + "\(ApplicationPlan.fewestMessages)"
      )
    }
    let unaccounted = queues.compactMap { $0.count(.unaccounted) }.reduce(0, +)
    if unaccounted > 0, application.verdict == .valid {
      doubts.append(
        Readable.counted(unaccounted, "confirmed message is", "confirmed messages are")
          + " unaccounted")
    }
    return doubts
  }
}
