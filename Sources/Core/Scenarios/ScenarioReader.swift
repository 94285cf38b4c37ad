import CanonicalJSON
import Environment
import Harness
package import Operations
package import YAMLDocuments

extension Scenario {
  /// Reads a scenario; `file` is what errors call it. A target that is `leader` alone leads the
  /// first queue of the kind `aim`.
  package init(
    yaml: String, file: String, aim: QueueKind = .mirrored
  ) throws(DocumentError) {
    let document = try YAMLDocument(yaml, file: file, root: "scenario")
    do throws(JSONError) {
      let root = JSONReader(document.value, path: "scenario")
      var read = try ScenarioReader(root: root, aim: aim).scenario(yaml: yaml, file: file)
      read.configuration = try ConfigurationReader(root: root, document: document).read()
      let nodes = read.nodes ?? Self.usualNodes
      read.groups = try GroupReader(root: root, document: document, nodes: nodes).read()
      self = read
    } catch {
      throw DocumentError(error, in: document)
    }
    workload?.locate(in: document, at: "scenario.workload")
  }

  /// The same scenario aimed at a queue of one of these kinds, the most replicated one; throws if a
  /// step makes no sense for it.
  package func aimed(atOneOf kinds: [QueueKind]) throws(DocumentError) -> Scenario {
    let order: [QueueKind] = [.mirrored, .quorum, .stream, .plain]
    guard let aim = order.first(where: groupKinds(among: kinds).contains), aim != .mirrored else {
      return self
    }
    return try Scenario(yaml: yaml, file: file, aim: aim)
  }
}

extension WorkloadChoice {
  /// Notes the lines of its name and its parameters, for errors.
  mutating func locate(in document: YAMLDocument, at path: String) {
    line = document.line(of: "\(path).name")
    for index in settings.indices {
      settings[index].line = document.line(of: "\(path).set.\(settings[index].name)")
    }
  }
}

/// Reads the members of a scenario.
struct ScenarioReader {
  /// The members of a scenario, in the order in which they are usually written.
  static let members =
    [
      "name", "summary", "nodes", "partition-handling", "net-tick", "mirroring", "group-size",
      "queues", "workload", "tail", "load", "extend-load", "steps", "expect", "traffic",
      "include-mirrored", "require", "not-require", "claim-liveness", "groups", "deadlines",
      "simulator", "app", "setup", "helper", "generator", "check", "start-in-order", "accept",
      "exercises", "promised-id", "completed-id", "draw-faults", "distribution-buffer-kib",
    ] + ConfigurationReader.members
  /// How names are written.
  static let namePattern = "[a-z][a-z0-9]*(-[a-z0-9]+)*"
  /// The longest name and the longest sentence, in Unicode scalars.
  static let limits = (name: 40, sentence: 1_000)
  /// The most steps of a schedule.
  static let stepLimit = 200
  /// How long clients go on after the last step, unless the scenario says otherwise.
  static let usualTail = Duration.seconds(12)

  let root: JSONReader
  let aim: QueueKind

  func scenario(yaml: String, file: String) throws(JSONError) -> Scenario {
    try root.rejectUnknownMembers(allowed: Self.members)
    let nodes = try root.optional("nodes")?.integer(in: 1...9)
    let clusterSize = nodes ?? Scenario.usualNodes
    var scenario = try Scenario(
      name: root.member("name").kebabName(), summary: root.member("summary").sentence(),
      nodes: nodes,
      partitionHandling: root.optional("partition-handling")?.writtenChoice(),
      netTick: root.optional("net-tick")?.time(atLeast: .seconds(1)),
      mirroring: root.optional("mirroring")?.mirroring(nodes: clusterSize),
      groupSize: root.optional("group-size")?.replicaCount(nodes: clusterSize),
      queues: root.optional("queues")?.integer(in: 1...Scenario.mostQueues),
      workload: workload(), ending: ending(), loadExtension: root.optional("extend-load")?.time(),
      steps: steps(nodes: clusterSize),
      expectation: root.optional("expect")?.sentence(), yaml: yaml, file: file)
    if let mirroring = try root.optional("mirroring") {
      scenario.replication = try mirroring.replicationChoice(nodes: clusterSize)
    }
    scenario.replication.groupSize = scenario.groupSize
    if let traffic = try root.optional("traffic") { scenario.traffic = try TrafficChoice(traffic) }
    scenario.includesMirrored = try root.optional("include-mirrored")?.bool() ?? false
    for entry in try root.optional("require")?.array() ?? [] {
      scenario.requirements.append(try Self.requirement(entry, isRequired: true))
    }
    for entry in try root.optional("not-require")?.array() ?? [] {
      scenario.requirements.append(try Self.requirement(entry, isRequired: false))
    }
    for entry in try root.optional("exercises")?.oneOrMany ?? [] {
      let rule: ReplicationRule = try entry.writtenChoice()
      if !scenario.exercises.contains(rule) { scenario.exercises.append(rule) }
    }
    scenario.applications = try commands("app")
    scenario.applicationOptions = try applicationOptions()
    scenario.claimsLiveness = try root.optional("claim-liveness")?.bool() ?? false
    scenario.drawnFaults =
      try root.optional("draw-faults")?.integer(in: 0...DrawnFaults.maxEpisodes) ?? 0
    scenario.distributionBuffer = try root.optional("distribution-buffer-kib").map {
      (size) throws(JSONError) in
      DistributionBuffer(kibibytes: try size.integer(in: DistributionBuffer.range))
    }
    if let given = try root.optional("deadlines") { try scenario.readDeadlines(given) }
    if let given = try root.optional("simulator") {
      scenario.simulator = try SimulatorOptions(given)
    }
    if let named = scenario.mirroring?.named, !named.isEmpty, !named.contains(NodeID(1)) {
      throw try root.object("mirroring").member("nodes").mismatch(
        expected: "a list that includes n1, where queues are declared")
    }
    if case .load(let load) = scenario.ending, load < scenario.latestBeginning {
      throw try root.member("load").mismatch(
        expected: "at least \(scenario.latestBeginning.written), the latest start of the last step")
    }
    return scenario
  }

  private func commands(_ key: String) throws(JSONError) -> [String] {
    var commands: [String] = []
    for command in try root.optional(key)?.oneOrMany ?? [] { commands.append(try command.string()) }
    return commands
  }

  private func applicationOptions() throws(JSONError) -> ApplicationOptions {
    var options = ApplicationOptions()
    options.setup = try commands("setup")
    options.helpers = try commands("helper")
    options.generators = try commands("generator")
    options.checks = try commands("check")
    options.promisedPattern = try root.optional("promised-id")?.string()
    options.completedPatterns = try commands("completed-id")
    options.startsInOrder = try root.optional("start-in-order")?.bool() ?? false
    let names = ApplicationOptions.acceptableFindings
    for entry in try root.optional("accept")?.oneOrMany ?? [] {
      let text = try entry.string()
      guard let name = ApplicationOptions.canonical(accepted: text) else {
        let finding = ApplicationOptions.parts(ofAccepted: text).finding
        throw entry.mismatch(
          expected: names.alternatives + NearestName.suggestion(for: finding, among: names))
      }
      options.accepted.append(name)
    }
    return options
  }

  /// `NAME` or `TYPE:NAME`, as for `--require`.
  private static func requirement(_ entry: JSONReader, isRequired: Bool) throws(JSONError)
    -> RequirementChange
  {
    let text = try entry.string()
    let parts = text.cut(atFirst: ":")
    let kind = parts.flatMap { QueueKind(written: $0.before) }
    guard parts == nil || kind != nil,
      let guarantee = WrittenName.choice(parts?.after ?? text, of: Guarantee.self)
    else {
      throw entry.mismatch(
        expected: "a guarantee such as progress or quorum:progress "
          + "(see guarantees.md in Stoat's documentation; an added one needs its own program)")
    }
    return RequirementChange(kind: kind, guarantee: guarantee, isRequired: isRequired)
  }

  private func ending() throws(JSONError) -> Scenario.Ending {
    let load = try root.optional("load")
    guard let tail = try root.optional("tail") else {
      guard let load else { return .tail(Self.usualTail) }
      return .load(try load.time())
    }
    if let load { throw load.superfluous("tail already sets the end of the load") }
    return .tail(try tail.time())
  }

  func workload() throws(JSONError) -> WorkloadChoice? {
    guard let workload = try root.optional("workload") else { return nil }
    if case .string = workload.value {
      return WorkloadChoice(name: try workload.kebabName(), settings: [])
    }
    try workload.rejectUnknownMembers(allowed: ["name", "set"])
    var settings: [ParameterChoice] = []
    for (name, value) in try workload.optional("set")?.members() ?? [] {
      let isWord = ParameterChoice.queueArgumentName(name) == "overflow"
      settings.append(ParameterChoice(name, try isWord ? value.string() : value.parameterText()))
    }
    return WorkloadChoice(name: try workload.member("name").kebabName(), settings: settings)
  }

  private func steps(nodes: Int) throws(JSONError) -> [ScenarioStep] {
    let list = try root.array("steps")
    guard list.count <= Self.stepLimit else {
      throw try root.member("steps").mismatch(expected: "at most \(Self.stepLimit) steps")
    }
    var steps: [ScenarioStep] = []
    for step in list {
      try steps.append(StepReader(step: step, nodes: nodes, earlier: steps, aim: aim).read())
    }
    return steps
  }
}

extension JSONReader {
  /// The elements of a list, or else the value itself.
  var oneOrMany: [JSONReader] { (try? array()) ?? [self] }

  /// A name, converted to kebab case: `Slow_Failover` is `slow-failover`.
  func kebabName() throws(JSONError) -> String {
    let name = try string().lowercased().spaceSeparatedWords
      .flatMap { $0.fields(separatedBy: "_", omittingEmpty: false) }.joined(separator: "-")
    let words = name.utf8.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
    let isKebab = words.allSatisfy { word in
      !word.isEmpty
        && word.allSatisfy { byte in
          (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte)
            || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
        }
    }
    guard isKebab, name.first?.isLetter == true, name.utf8.count <= ScenarioReader.limits.name
    else {
      throw mismatch(
        expected: "a name of at most \(ScenarioReader.limits.name) ASCII letters, digits and "
          + "single hyphens that begins with a letter")
    }
    return name
  }

  /// Text for people, joined into one line: it may be written as a block (`>` or `|`).
  func sentence() throws(JSONError) -> String {
    let text = try string().spaceSeparatedWords.joined(separator: " ")
    let scalars = text.unicodeScalars
    guard (1...ScenarioReader.limits.sentence).contains(scalars.count),
      !scalars.contains(where: { $0.properties.generalCategory == .control })
    else {
      throw mismatch(
        expected: "1 to \(ScenarioReader.limits.sentence) characters, no control characters")
    }
    return text
  }

  /// A number of replicas; `all` is 0, which means every node.
  func replicaCount(nodes: Int) throws(JSONError) -> Int {
    if case .string(let word) = value, WrittenName.matches(word, "all") { return 0 }
    return try integer(in: 0...nodes)
  }

  /// The value of a workload's parameter as it is written.
  func parameterText() throws(JSONError) -> String {
    switch value {
    case .integer(let number): return String(number)
    case .string(let text) where Duration(written: text) != nil: return text
    case .string(let text) where ByteSize.bytes(written: text) != nil: return text
    default:
      throw mismatch(
        expected: "a whole number, a duration with a unit such as 80ms, or a size such as 4KiB")
    }
  }

  /// The error that this member has no place here.
  func superfluous(_ reason: String) -> JSONError {
    mismatch(expected: "no such key here: \(reason)")
  }
}
