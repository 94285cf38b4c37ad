import Capabilities
package import Planning
import CanonicalJSON
import Clients
import Digests
import Environment
package import Generation
import Harness
import Operations
import RemoteHosts
package import Scenarios
import Systems

/// What to search, and for how long.
package struct SearchSettings: Sendable {
  package var system: SystemSpec
  package var target: GenerationTarget
  package var overrides = PlanOverrides()
  /// The options from which `overrides` has its configuration; they identify the corpus.
  package var configuration = ConfigurationChoice()
  package var seed: UInt64 = 1
  package var jobs = 1
  /// Up to how many jobs the measured load may raise `jobs`; nil keeps their number.
  package var jobLimit: Int?
  /// Another system, on which each finding is run again after the search.
  package var verification: SystemSpec?
  package var budget = Duration.seconds(3600)
  package var runLimit: Int?
  package var stopsAtFirstFinding = false
  package var runsDirectory = "runs"
  /// Nil for a corpus that is not stored.
  package var corpusDirectory: String?
  /// Where the summary goes; nil for a new directory in `explore` in the runs directory. A caller
  /// that sets it also heals the runs of a killed search.
  package var summaryDirectory: String?
  /// Whether a night's other evidence is kept too: clean retests, one run without findings, and the
  /// first run that violates each guarantee.
  package var keepsCleanRuns = false

  package init(system: SystemSpec, target: GenerationTarget) {
    self.system = system
    self.target = target
  }

  var isSimulated: Bool { system.traits.isVirtual }

  /// Identifies the system and all that restricts its drafts. Configuration files count by their
  /// names, so a corpus outlives an edit.
  var configurationID: String {
    let choice = configuration
    let conf = choice.conf.map { part -> String in
      switch part {
      case .path(let entry), .inline(let entry): entry.text.lastPathName
      }
    }
    let files = [choice.advancedConfig, choice.definitions, choice.like].map { $0?.text ?? "" }
    let values: [ConfigurationChoice.Entry] = choice.policy + choice.queueArguments + choice.plugins
    let hosts: [String] = system.hosts?.inventory.hosts.map { $0.name } ?? []
    let versions: [String?] = [system.version, system.home, system.upgradeTo]
    let sizes: [Int?] = [target.nodes, target.groupSize]
    let netTick: Int64 = target.netTick?.nanoseconds ?? 0
    var parts: [[String]] = [conf, hosts, system.plantedBugs.sorted()]
    parts.append([system.client.rawValue, system.cuts.rawValue, "\(system.usesKhepri)"])
    parts.append(versions.map { $0 ?? "" })
    parts.append(system.addresses.map { $0.uri() })
    parts.append(target.kinds.map { $0.rawValue }.sorted())
    parts.append(target.workloads.map { $0.name })
    // The corpora of earlier releases, which lacked these faults, stay in use.
    parts.append(
      target.faults.filter { !$0.staysInsideNode && $0 != .killAtCall }.map { $0.rawValue })
    parts.append(target.partitionModes.map { $0.rawValue })
    parts.append(sizes.map { "\($0 ?? -1)" } + ["\(netTick)"])
    parts.append(files.map { $0.lastPathName })
    parts.append(values.map { $0.text })
    // A program without these checkers could not read or retest the corpus.
    let added = Extensions.installed.guarantees.map { $0.rawValue }
    if !added.isEmpty { parts.append(added.sorted()) }
    let digest = SHA256Digest.of(JSONValue.array(parts.map(JSONValue.texts)).bytes())
    return "\(system.broker.rawValue)-\(digest.description.prefix(12))"
  }
}
