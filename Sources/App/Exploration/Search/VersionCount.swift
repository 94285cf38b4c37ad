import Diagnosis
import CanonicalJSON
import Capabilities
import Execution
import Features
import Judging
import Planning
import Scenarios

/// How often the scenario of a finding shows it on one version of RabbitMQ.
struct VersionCount: Hashable, Sendable {
  private static let repetitions = 3

  var version: String
  var reproductions = 0
  /// The runs that showed the finding or could have.
  var runs = 0
  var inconclusive = 0
  /// The runs that reached their end, and so could show a crash.
  private var finished = 0
  /// Why the first of those was inconclusive.
  private var reason: String?
  /// Every crash of the finding and of the runs, with the number of runs that had it.
  private(set) var crashes: [String: Int] = [:]
  private var directories: [String] = []

  /// A run that lacks one of the original run's `faults` says nothing by passing.
  init(
    version: String, of finding: TrialFinding, in results: [DraftResult], faults: Set<String> = []
  ) {
    self.version = version
    func recurs(in other: TrialFinding) -> Bool {
      if finding.isOnlyCrash {
        return other.crash?.identity == finding.crash?.identity
          || finding.crash.map { other.crashIdentities.contains($0.identity) } == true
          || other.consequences.contains(finding.signature)
      }
      if finding.isOnlyStall, !finding.stalls.isEmpty, finding.stalls.isDisjoint(with: other.stalls)
      {
        return false
      }
      // The function that crashes beside a violation may have another name in another version.
      return other.signatures.map(\.withoutCrashSite).contains(finding.symptom.withoutCrashSite)
    }
    for result in results {
      let skipped = faults.subtracting(result.injectedFaults).min().map {
        "every \($0) was skipped"
      }
      if result.findings.contains(where: recurs) {
        reproductions += 1
      } else if let doubt = result.inconclusive ?? result.doubt ?? skipped {
        reason = reason ?? doubt
        inconclusive += 1
      }
    }
    runs = results.count - inconclusive
    finished = results.count { $0.error == nil }
    for identity in finding.crashIdentities { crashes[identity] = 0 }
    for identity in results.flatMap({ Set($0.findings.flatMap(\.crashIdentities)) }) {
      crashes[identity, default: 0] += 1
    }
    directories = results.compactMap(\.directory)
  }

  /// Queue types that the version lacks are left out, and a finding in one of them gets no run.
  init(
    of finding: TrialFinding, repeating original: DraftRun, faults: Set<String>, on pool: RunPool,
    jobs: Int, keepsRuns: Bool
  ) async {
    var run = original
    let capabilities = try? await run.system.resolved().capabilities
    let kinds = capabilities?.queueTypes ?? run.draft.kinds
    run.draft.groups.removeAll { !$0.kinds.allSatisfy(kinds.contains) }
    let applies = finding.signature.queueType.map(kinds.contains) ?? !run.draft.groups.isEmpty
    let results = await pool.results(
      of: Array(repeating: run, count: applies ? Self.repetitions : 0), jobs: jobs)
    let release = capabilities?.release?.description
    self.init(
      version: run.system.version ?? release ?? "the hosts' version", of: finding, in: results,
      faults: faults)
    if keepsRuns { return }
    for directory in exchange(&directories, with: []) { await pool.discard(directory) }
  }

  var text: String {
    if runs + inconclusive == 0 { return "not run on \(version), which lacks the queue type" }
    return "\(reproductions) of \(Readable.counted(runs, "run")) on \(version)"
      + (reason.map { " (\(inconclusive) more inconclusive: \($0))" } ?? "")
  }

  private var sortedCrashes: [(key: String, value: Int)] { crashes.sorted { $0.key < $1.key } }

  /// One sentence per crash that any version had, such as `ra:a badmatch: 3 of 3 runs on 4.2.5`.
  static func comparingCrashes(_ counts: [VersionCount]) -> [String] {
    let tested = counts.filter { $0.finished > 0 }
    return Set(tested.flatMap(\.crashes.keys)).sorted().map { identity in
      let shares = tested.map {
        let runs = Readable.counted($0.finished, "run")
        return "\($0.crashes[identity] ?? 0) of \(runs) on \($0.version)"
      }
      return "The crash \(identity) occurred in \(Readable.list(shares))."
    }
  }

  var json: JSONValue {
    [
      "version": .string(version), "reproductions": .count(reproductions), "runs": .count(runs),
      "inconclusive": .count(inconclusive),
      "crashes": .object(sortedCrashes.map { JSONMember($0.key, .count($0.value)) }),
      "directories": .texts(directories),
    ]
  }
}
