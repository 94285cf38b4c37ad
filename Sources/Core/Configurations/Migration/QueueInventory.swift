import CanonicalJSON
package import Environment
package import Features
package import Harness
import Patterns
package import YAMLDocuments

/// Resolves the policies of every queue in a definitions export, and groups the queues.
package struct QueueInventory: Sendable {
  /// The time that matching all patterns against all queue names may take.
  package static let patternBudget = Duration.seconds(10)

  /// Queues that are declared alike and match the same patterns, so that they are resolved once.
  struct Cohort {
    let migration: QueueMigration
    /// The policies whose patterns match.
    let matches: [String]
    /// Sorted by name.
    let queues: [(name: String, item: DefinitionsFile.Item)]
  }

  private struct CohortKey: Hashable {
    let vhost: String
    let matches: [Int]
    let declaration: [JSONValue?]
    let owner: QueueOwner
    let exclusion: QueueSelection.Exclusion?
  }

  package var survey: QueueSurvey
  package private(set) var warnings: [String] = []
  let file: DefinitionsFile
  /// The version of the export, and that to which it moves.
  let release: BrokerRelease
  let target: BrokerRelease
  let selection: QueueSelection
  /// The `default_queue_type` of rabbitmq.conf.
  package var defaultQueueType: String?
  /// Policies and operator policies by virtual host.
  private(set) var policies: [String: [NamedPolicy]] = [:]
  /// For each group of the survey.
  private(set) var cohorts: [[Cohort]] = []

  /// `fallback` is the version of an export that states none, and `defaults` are the
  /// `default_policies` of rabbitmq.conf. `now` reads a clock for the patterns' budget.
  package init(
    _ source: NamedText, fallback: BrokerRelease? = nil, target: BrokerRelease? = nil,
    defaults: [ConfSetting] = [], selection: QueueSelection = QueueSelection(), now: () -> Instant
  ) throws(DocumentError) {
    self.selection = selection
    file = try DefinitionsFile(source)
    let release = file.release ?? fallback ?? .assumed
    self.release = release
    self.target = target ?? release
    survey = QueueSurvey(version: "\(release)", targetVersion: "\(self.target)", groups: [])
    if file.release == nil {
      warnings.append("\(source.name) states no rabbit_version; Stoat assumes \(release)")
    }
    let queues = try sortedQueues()
    if queues.isEmpty { warnings.append("\(source.name) has no queues") }
    let listed = Set(file.entries("vhosts").map(\.id.name))
    if !listed.isEmpty, let stray = queues.first(where: { !listed.contains($0.vhost) }) {
      let others = Set(queues.map(\.vhost)).subtracting(listed).count - 1
      warnings.append(
        "\(source.name): the virtual host \(stray.vhost) of the queue \(stray.name) is not listed "
          + "under vhosts\(others > 0 ? ", nor are \(others) more" : ""); check its spelling")
    }
    if file.isOfOneVhost {
      warnings.append(
        "\(source.name) names no virtual host; import the proposal into yours with the "
          + "management UI"
      )
    }
    let names = queues.lazy.map { $0.name + " " + $0.vhost }.filter { $0.contains(byte: "{") }
    if let problem = names.compactMap(TemplateMarker.problem).first {
      warnings.append("\(source.name): \(problem)")
    }
    if !self.target.matches(release), self.target < release {
      warnings.append("the target version \(self.target) is older than \(release)")
    }
    try readPolicies(of: Set(queues.map(\.vhost)), defaults: defaults)
    let matches = try match(queues, in: source.name, now: now)
    let keys = zip(queues, matches).map {
      CohortKey(
        vhost: $0.vhost, matches: $1, declaration: Self.declaration(of: $0),
        owner: QueueOwner(ofName: $0.name),
        exclusion: selection.exclusion(of: $0.name, in: $0.vhost))
    }
    var all: [Cohort] = []
    for indices in queues.indices.grouped(by: { keys[$0] }) {
      let first = queues[indices[0]]
      let matching = matches[indices[0]].compactMap { policies[first.vhost]?[$0] }
      var queue = try file.queue(first.item, name: first.name)
      queue.exclusion = keys[indices[0]].exclusion
      let migration = QueueMigration(queue, matches: matching, from: release, to: self.target)
      all.append(
        Cohort(
          migration: migration, matches: matching.map(\.label),
          queues: indices.map { (queues[$0].name, queues[$0].item) }))
    }
    group(all)
    warn(about: all)
    let route = ConcernRule.Route(from: release, to: self.target)
    survey.concerns = ConcernRule.concerns(
      about: route, hasMoves: all.contains(where: \.migration.isProposed))
    for section in ["exchanges", "bindings", "vhosts"] { _ = try file.section(section) }
    survey.concerns += ConcernRule.concerns(aboutExchanges: file.entries("exchanges"), on: route)
    let links = QueueLinks(file, cohorts: all)
    survey.links = links.items
    if !links.isComplete {
      warnings.append("\(source.name) has too many routes to name every queue behind a link")
    }
  }

  /// The names of the shovels and federation upstreams that come from Topology Operator resources,
  /// which keep their URIs in Secrets.
  package var linksWithSecretURIs: [String] {
    guard file.isFromManifest else { return [] }
    let shovels = file.parameters(of: "shovel").filter { $0["value"]?["src-uri"] == nil }
    let upstreams = file.parameters(of: "federation-upstream").filter { $0["value"]?["uri"] == nil }
    return (shovels + upstreams).map { InstallationItem.name(of: $0.id.name, in: $0.vhost) }
  }

  /// The settings that test queues need to stand for a group.
  package func profile(of group: QueueSurvey.Group) -> QueueProfile {
    let migration = cohorts[group.id - 1][0].migration
    var today = migration.today
    today.arguments["x-queue-type"] = nil
    return QueueProfile(today: today, migrated: group.type == .quorum ? today : migration.migrated)
  }

  private typealias Entry = (vhost: String, name: String, item: DefinitionsFile.Item)

  /// An import ignores a second queue of the same name.
  private func sortedQueues() throws(DocumentError) -> [Entry] {
    var queues: [Entry] = []
    var seen: Set<[UInt8]> = []
    for item in try file.section("queues") {
      guard let name = item["name"]?.string else {
        throw file.failure(at: item.path + ["name"], "expected the queue's name")
      }
      if seen.insert(Array(item.vhost.utf8) + [0] + name.utf8).inserted {
        queues.append((item.vhost, name, item))
      }
    }
    return queues.sorted { ($0.vhost, $0.name) < ($1.vhost, $1.name) }
  }

  private mutating func readPolicies(of vhosts: Set<String>, defaults: [ConfSetting])
    throws(DocumentError)
  {
    let own = try file.policies(ofOperator: false, where: vhosts.contains)
    let operators = try file.policies(ofOperator: true, where: vhosts.contains)
    for vhost in vhosts.sorted() {
      let exported = (own[vhost] ?? []) + (operators[vhost] ?? [])
      let configured = try NamedPolicy.defaults(defaults, vhost: vhost).policies
      policies[vhost] =
        exported + configured.filter { new in !exported.contains { $0.label == new.label } }
    }
  }

  private func match(_ queues: [Entry], in source: String, now: () -> Instant) throws(DocumentError)
    -> [[Int]]
  {
    let deadline = now() + Self.patternBudget
    var matches: [[Int]] = []
    var patterns = PatternSet([])
    for (index, queue) in queues.enumerated() {
      let candidates = policies[queue.vhost] ?? []
      if index == 0 || queue.vhost != queues[index - 1].vhost {
        patterns = PatternSet(candidates.map(\.pattern.expression))
      }
      do throws(PatternSet.TooSlow) {
        matches.append(
          try patterns.matches(queue.name, backtrackingLimit: UInt32(QueueProfile.patternBudget)) {
            now() > deadline
          })
      } catch {
        let cause = error.index.map { "\(candidates[$0].label): its pattern backtracks too much" }
        throw DocumentError(
          file: source, line: nil,
          problem:
            "\(cause ?? "there are too many patterns") (at the queue \(queue.name)); all patterns "
            + "share \(Self.patternBudget.written). Anchor them with ^, and remove nested "
            + "repetitions such as (.*)*")
      }
    }
    return matches
  }

  private static func declaration(of queue: Entry) -> [JSONValue?] {
    var arguments = queue.item.value["arguments"]
    if case .object(var members)? = arguments {
      for index in members.indices
      where QueueMigration.names.contains(String(members[index].name.dropFirst(2))) {
        if case .string(let name) = members[index].value, !name.contains(byte: ":") {
          members[index].value = "*"
        }
      }
      arguments = .object(members)
    }
    return ["durable", "auto_delete", "exclusive", "type"].map { queue.item.value[$0] } + [
      arguments
    ]
  }

  private mutating func group(_ all: [Cohort]) {
    let groups = all.grouped { cohort in
      var key = cohort.migration.group
      key.members = []
      return key
    }
    let sizes = groups.map { $0.reduce(0) { $0 + $1.queues.count } }
    cohorts = groups.indices.sorted { sizes[$0] > sizes[$1] }.map { groups[$0] }
    survey.groups = cohorts.enumerated().map { index, cohorts in
      var group = cohorts[0].migration.group
      group.id = index + 1
      group.members = cohorts.grouped(by: \.migration.group.members).map { alike in
        var members = alike[0].migration.group.members[0]
        members.queues = alike.flatMap { $0.queues.map(\.name) }.sorted()
        return members
      }
      return group
    }
  }

  private mutating func warn(about all: [Cohort]) {
    let found = all.flatMap { cohort in
      cohort.migration.warnings.map { (text: $0, queues: cohort.queues) }
    }
    let distinct = found.grouped(by: \.text)
    let limit = 20
    for alike in distinct.prefix(limit) {
      let others = alike.reduce(-1) { $0 + $1.queues.count }
      warnings.append(
        "\(alike[0].queues[0].name)\(others > 0 ? " and \(others) more" : ""): \(alike[0].text)")
    }
    if distinct.count > limit {
      warnings.append("\(distinct.count - limit) more policies are ignored or tied")
    }
  }
}
