import Diagnosis
import Capabilities
import Coverage
import Planning
import Program
package import CanonicalJSON
import Generation
import Harness
package import Judging
import Operations

/// The outcome of a search, or its state so far.
package struct ExplorationSummary: Sendable {
  /// Why the search ended.
  package enum Ending: String, Sendable {
    case running, budget, runs, found, interrupted
    /// No run could be completed, or faults had to stop.
    case errors
  }

  /// A run whose directory was not deleted.
  package struct KeptRun: Sendable {
    package var directory: String
    package var seed: UInt64
    /// The findings of earlier searches that it retested and did not show.
    package var cleared: [FindingSignature]
  }

  var settings: SearchSettings
  /// Holds explore.md and explore.json.
  package var directory: String
  package var ending: Ending
  package var time: SearchTime
  package var tally: SearchTally
  /// In the order of their first sighting.
  package var findings: [ExploredFinding]
  package var keptRuns: [KeptRun]
  var corpusFile: String?
  /// See `RunPool.halt`.
  var halt: CommandFailure?

  /// 1 with a finding, 2 if most runs were inconclusive, and otherwise 0.
  package var exitCode: Int32 {
    if !findings.isEmpty { return 1 }
    return tally.isInconclusive ? ExitStatus.unknown : halt?.status ?? 0
  }

  /// The situations that every run would have reported, and none did.
  var unreached: [SituationCatalogue.Entry] {
    unreported.filter { !reportedOnlyByTriggers.contains($0.situation) }
  }

  /// The situations that no run reported, but that may have occurred unobserved.
  var unmeasured: [SituationCatalogue.Entry] {
    unreported.filter { reportedOnlyByTriggers.contains($0.situation) }
  }

  private var reportedOnlyByTriggers: [SituationName] {
    settings.system.traits.situationsSeenOnlyByTriggers
  }

  /// The situations of the catalogue that this system has and no run reported.
  private var unreported: [SituationCatalogue.Entry] {
    let target = settings.system.traits.coverage
    var reached = Situations()
    for situation in tally.situations.keys.sorted() { reached.record(situation) }
    return SituationCatalogue.unreached(by: reached, on: target, kinds: settings.target.kinds)
  }

  /// The contents of explore.json.
  package var json: JSONValue {
    let documented = tally.documented.sorted { $0.key < $1.key }.map { text, runs -> JSONValue in
      ["signature": .string(text), "runs": .count(runs)]
    }
    let reasons = tally.reasons.map { reason -> JSONValue in
      ["reason": .string(reason.example), "runs": .count(reason.runs)]
    }
    let situations = tally.situations.sorted { $0.key < $1.key }.map { key, runs -> JSONValue in
      ["name": .string(key.name), "runs": .count(runs)]
    }
    return StoredFormat("stoat-explore", version: 2).document([
      "broker": .string(settings.system.broker.rawValue),
      "system": .string(tally.system), "planted_bugs": .texts(settings.system.plantedBugs),
      "seed": .hex(settings.seed),
      "ending": .string(ending.rawValue), "exit_code": .integer(Int64(exitCode)),
      "elapsed_ns": .nanoseconds(time.elapsed), "cpu_ns": .nanoseconds(time.processor),
      "runs": .count(tally.runs), "inconclusive": .count(tally.inconclusive),
      "errors": .count(tally.errors), "inconclusive_reasons": .array(reasons),
      "findings": .array(findings.map { $0.json }), "documented_losses": .array(documented),
      "situations": .array(situations), "never_reached": .texts(unreached.map(\.situation.name)),
      "not_measured": .texts(unmeasured.map(\.situation.name)),
      "corpus": .optionalText(corpusFile),
      "verified_faults": settings.isSimulated ? .null : .count(tally.faults.verified),
      "queues_met": settings.isSimulated ? .null : .count(tally.faults.queuesMet),
      "faults_with_traffic": .object(
        tally.faultsWithTraffic.sorted { $0.key < $1.key }.map { JSONMember($0, .count($1)) }),
    ])
  }
}

extension ExploredFinding {
  /// The scenario file that `stoat shrink` is asked to write.
  package var shrunkFile: String? { scenarioFile.map { "\($0.dropLast(5))-shrunk.yaml" } }

  /// A crash is a finding although the stored plan does not require `clean-logs`.
  var rerunCommand: String? {
    guard let directory else { return nil }
    let name = Guarantee.cleanLogs.rawValue
    let requirement = signature.guarantee == name ? " --require \(name)" : ""
    return "\(ProgramName.quoted) replay " + ShellWord.quoted(directory) + requirement
  }

  var shrinkCommand: String? {
    guard let directory, let shrunkFile else { return nil }
    let choice = sharesRun ? " --finding " + ShellWord.quoted(selector) : ""
    return "\(ProgramName.quoted) shrink \(ShellWord.quoted(directory))\(choice) --output "
      + ShellWord.quoted(shrunkFile)
  }

  fileprivate var json: JSONValue {
    [
      "signature": signature.json, "text": .string(signature.text),
      "also_violated": .texts(first.others), "queues": .texts(first.queues),
      "detail": .string(first.detail), "seed": .hex(seed), "first_run": .count(firstRun),
      "first_seen_ns": .nanoseconds(firstSeen.elapsed),
      "first_seen_cpu_ns": .nanoseconds(firstSeen.processor), "sightings": .count(sightings),
      "reproductions": .count(reproductions), "reruns": .count(reruns),
      "directory": .optionalText(directory), "scenario": .optionalText(scenarioFile),
      "rerun": .optionalText(rerunCommand), "shrink": .optionalText(shrinkCommand),
      "crash_frame": .optionalText(first.crash?.frame),
      "crash_reason": .optionalText(first.crash?.reason),
      "caused_crashes": .texts(first.consequences.compactMap(\.crashSite)),
      "known_bugs": first.known.map { .texts($0.bugs.map(\.scenario)) } ?? .null,
      "versions": .array(versions.map(\.json)),
    ]
  }
}
