import Configurations
import Environment
import Harness
import Scenarios
import YAMLDocuments

/// The configuration of a scenario and that of the command line, merged. The command line wins;
/// within the scenario, a key such as `net-tick` wins over the scenario's files.
struct ResolvedConfiguration {
  let broker: BrokerConfiguration
  let partitionHandling: PartitionHandling?
  /// Nil unless a configuration file decides it.
  let netTick: Duration?
  let groupSize: Int?
  let warnings: [String]
  /// In the order in which they are applied; a source without queue settings has none.
  private(set) var layers: [QueueLayer] = []

  /// `own` belongs to `scenario`, and `given` to the command line.
  init(
    _ scenario: Scenario, own: ConfigurationTexts, given: ConfigurationTexts, nodes: Int
  ) throws(DocumentError) {
    let all = try NodeFiles(
      conf: own.conf + given.conf, advanced: given.advanced ?? own.advanced,
      plugins: own.plugins + given.plugins, nodes: nodes)
    // Files that are valid only together with the scenario's do not override its keys.
    let alone = try? NodeFiles(
      conf: given.conf, advanced: given.advanced, plugins: [], nodes: nodes)
    var configuration = all.configuration
    configuration.netTick = all.netTick
    broker = configuration
    warnings = own.warnings + given.warnings + all.warnings
    partitionHandling =
      alone?.partitionHandling ?? scenario.partitionHandling ?? all.partitionHandling
    netTick = alone?.netTick ?? (scenario.netTick == nil ? all.netTick : nil)
    groupSize = alone?.groupSize ?? scenario.groupSize ?? all.groupSize

    var (lower, upper) = (Self.request(own), Self.request(given))
    let like = upper.like ?? lower.like
    if given.definitions == nil, own.definitions != nil {
      (lower.like, upper.like) = (like, nil)
      lower.defaultOperatorPolicies = all.defaultOperatorPolicies
    } else {
      (lower.definitions, lower.like, upper.like) = (nil, nil, like)
      upper.defaultOperatorPolicies = all.defaultOperatorPolicies
    }
    var replication = scenario.replication
    if alone?.groupSize != nil { replication.groupSize = nil }
    // Errors about `like` belong to the scenario only if the command line has none.
    let ownLike = given.choice.like == nil ? [own.choice.like].compactMap(\.self) : []
    let ownValues = [
      Origin(option: "--policy", key: "policy", entries: own.choice.policy),
      Origin(option: "operator-policy", key: "operator-policy", entries: own.choice.operatorPolicy),
      Origin(option: "--queue-arg", key: "queue-args", entries: own.choice.queueArguments),
    ]
    let likeValue = [Origin(option: "--like", key: "like", entries: ownLike)]
    try add(lower, replication, from: ownValues + likeValue, in: scenario)
    for index in layers.indices { layers[index].isFromScenario = true }
    try add(upper, ReplicationChoice(), from: likeValue, in: scenario)
  }

  /// The values that a scenario has in place of an option.
  private struct Origin {
    var option: String
    var key: String
    var entries: [ConfigurationChoice.Entry]
  }

  private static func request(_ texts: ConfigurationTexts) -> QueueRequest {
    var request = QueueRequest()
    request.definitions = texts.definitions
    request.like = texts.choice.like?.text
    request.policies = texts.choice.policy.map(\.text)
    request.operatorPolicies = texts.choice.operatorPolicy.map(\.text)
    request.arguments = texts.choice.queueArguments.map(\.text)
    return request
  }

  private mutating func add(
    _ request: QueueRequest, _ replication: ReplicationChoice, from origins: [Origin],
    in scenario: Scenario
  ) throws(DocumentError) {
    let hasValues =
      !(request.policies + request.operatorPolicies + request.arguments).isEmpty
      || request.like != nil
    guard hasValues || request.definitions != nil || !request.defaultOperatorPolicies.isEmpty
    else { return }
    do throws(DocumentError) {
      let profile = try QueueProfile(request)
      layers.append(QueueLayer(profile: profile, replication: replication))
    } catch {
      throw Self.located(error, among: origins, in: scenario)
    }
  }

  /// An error about an option whose value came from the scenario gets the line of that value.
  private static func located(
    _ error: DocumentError, among origins: [Origin], in scenario: Scenario
  ) -> DocumentError {
    let origin = origins.first { error.file == $0.option || error.problem.hasBytePrefix($0.option) }
    guard let origin, let first = origin.entries.first else { return error }
    func key(_ entry: ConfigurationChoice.Entry) -> String {
      entry.text.cut(atFirst: "=")?.before ?? entry.text
    }
    let named = origin.entries.filter { error.description.contains(key($0)) }
    let entry = named.max { key($0).count < key($1).count } ?? first
    let path = ["scenario", origin.key] + [error.path].compactMap(\.self)
    return DocumentError(
      file: scenario.file, line: entry.line, path: path.joined(separator: "."),
      problem: error.problem.removingBytePrefix(origin.option + ": ") ?? error.problem)
  }
}
