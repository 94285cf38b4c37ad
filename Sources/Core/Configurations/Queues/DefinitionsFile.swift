import CanonicalJSON
import Environment
import Features
import Harness
import YAMLDocuments

/// A definitions export of a cluster or of one virtual host.
///
/// Users and parameters may hold secrets, so they are only counted.
struct DefinitionsFile {
  /// A value and its place in the file.
  struct Item {
    let value: JSONValue
    let path: [String]

    /// The members of an object. Erlang writes some objects as lists of pairs, or as `[]`.
    var members: [JSONMember]? {
      if case .object(let members) = value { return members }
      guard case .array(let pairs) = value else { return nil }
      var found: [JSONMember] = []
      for pair in pairs {
        guard case .array(let parts) = pair, parts.count == 2, case .string(let name) = parts[0]
        else { return nil }
        found.append(JSONMember(name, parts[1]))
      }
      return found
    }

    subscript(name: String) -> Item? {
      guard let member = members?.first(where: { $0.name == name }), member.value != .null else {
        return nil
      }
      return Item(value: member.value, path: path + [name])
    }

    var string: String? { if case .string(let text) = value { text } else { nil } }

    /// The export of one virtual host does not name it.
    var vhost: String { self["vhost"]?.string ?? "/" }
    var defaultQueueType: String? {
      (self["default_queue_type"] ?? self["metadata"]?["default_queue_type"])?.string
    }
  }

  struct Queue {
    var name: String
    var vhost: String
    var target: NamedPolicy.Target
    var arguments: QueueSettings
    var omitted: [OmittedSetting]
    var exclusion: QueueSelection.Exclusion?
    /// Which of `non-durable`, `auto_delete` and `exclusive` it is.
    var flags: [String] { omitted.filter { $0.source == .definitions }.map(\.key) }
    /// Whether it is of the kind that RabbitMQ 4.3 refuses by default.
    var isTransient: Bool { flags.contains("non-durable") && !flags.contains("exclusive") }
    /// Whether an import must not create it. An auto-delete queue that gets no consumer would
    /// collect messages for ever.
    var isDeclaredOnlyByClients: Bool {
      flags.contains("exclusive") || flags.contains("auto_delete")
        || QueueOwner(ofName: name) == .server || exclusion == .ignored
    }
  }

  private static let unusedSections = [
    ("vhosts", "the test uses its own virtual host"),
    ("users", "Stoat creates its own user"),
    ("permissions", "Stoat creates its own user"),
    ("topic_permissions", "Stoat creates its own user"),
    ("global_parameters", "they describe the original cluster"),
    ("exchanges", "test clients publish to the test queues directly"),
    ("bindings", "test clients publish to the test queues directly"),
  ]

  private let source: NamedText
  private let root: Item
  /// By virtual host.
  private var defaultQueueTypes: [String: String] = [:]

  init(_ source: NamedText) throws(DocumentError) {
    self.source = source
    root = Item(value: try Self.parse(source), path: [])
    let known = Self.unusedSections.map { $0.0 } + ["policies", "operator_policies", "parameters"]
    let expected = known + ["queues", "rabbit_version", "rabbitmq_version"]
    guard case .object(let members) = root.value,
      members.isEmpty || members.contains(where: { expected.contains($0.name) })
    else {
      throw DocumentError(
        file: source.name, line: nil,
        problem: "not a definitions export: expected an object with \"policies\" or \"queues\", "
          + "as `rabbitmqctl export_definitions` writes it")
    }
    for vhost in (try? section("vhosts")) ?? [] {
      defaultQueueTypes[vhost["name"]?.string ?? "/"] = vhost.defaultQueueType
    }
  }

  /// The same file, with numbers such as 1.5 marked so that they can be written again.
  var withDecimalNumbers: DefinitionsFile {
    DecimalNumbers.marking(source.text).flatMap {
      try? DefinitionsFile(NamedText(name: source.name, text: $0))
    } ?? self
  }

  var release: BrokerRelease? {
    (root["rabbitmq_version"] ?? root["rabbit_version"])?.string.flatMap(BrokerRelease.init(_:))
  }

  /// Whether Stoat generated its text from a Kubernetes manifest.
  var isFromManifest: Bool { source.firstLine == nil }

  var isOfOneVhost: Bool {
    guard case .array(let queues)? = root["queues"]?.value else { return false }
    return !queues.isEmpty && queues.allSatisfy { $0["vhost"] == nil }
  }

  var isEmpty: Bool {
    ["queues", "policies", "operator_policies", "parameters"].allSatisfy {
      root[$0]?.value ?? [] == []
    }
  }

  private static func parse(_ source: NamedText) throws(DocumentError) -> JSONValue {
    do throws(JSONError) {
      return try JSONValue(parsingLeniently: source.text)
    } catch {
      guard case .syntax(let line, let column, let problem) = error else {
        throw DocumentError(file: source.name, line: nil, problem: "invalid JSON")
      }
      let row = source.text.textLines.dropFirst(line - 1).first ?? ""
      let rest = String(decoding: row.utf8.dropFirst(max(0, column - 2)).prefix(200), as: UTF8.self)
      throw DocumentError(
        file: source.name, line: source.line(line),
        problem: TemplateMarker.problem(in: rest.cut(atFirst: ",")?.before ?? rest)
          ?? "invalid JSON at column \(column): \(problem)")
    }
  }

  func failure(at path: [String], _ problem: String) -> DocumentError {
    let steps = path.map { Int($0) == nil ? "." + $0 : "[\($0)]" }
    return DocumentError(
      file: source.name,
      line: source.firstLine == nil
        ? nil : JSONValue.line(of: path, in: source.text).map(source.line),
      path: String(steps.joined().dropFirst()), problem: problem)
  }

  func section(_ name: String) throws(DocumentError) -> [Item] {
    guard let item = root[name] else { return [] }
    guard case .array(let elements) = item.value else {
      if item.members?.isEmpty == true { return [] }
      throw failure(at: item.path, "expected a list")
    }
    return elements.indices.map { Item(value: elements[$0], path: [name, String($0)]) }
  }

  private func settings(
    _ members: [JSONMember], at path: [String], in place: QueueKey.Place
  ) throws(DocumentError) -> QueueSettings {
    var result = QueueSettings()
    for member in members {
      do throws(QueueValueProblem) {
        try result.set(member.name, to: member.value, in: place)
      } catch {
        throw failure(at: path + [member.name], error.text)
      }
    }
    return result
  }

  // MARK: - Policies

  func policyItems(ofOperator: Bool) throws(DocumentError) -> [Item] {
    let component = ofOperator ? "operator_policy" : "policy"
    let listed = try section(ofOperator ? "operator_policies" : "policies")
    let parameters = try section("parameters")
    return listed + parameters.filter { $0["component"]?.string == component }
  }

  /// The virtual host whose policies apply without `--like`: the only one with policies, or `/`.
  func defaultVhost() throws(DocumentError) -> String {
    for ofOperator in [false, true] {
      let vhosts = try policyItems(ofOperator: ofOperator).map(\.vhost)
      if let first = vhosts.first { return vhosts.allSatisfy { $0 == first } ? first : "/" }
    }
    return "/"
  }

  /// The policies or the operator policies of a virtual host.
  func policies(ofOperator: Bool, in vhost: String) throws(DocumentError) -> [NamedPolicy] {
    try policies(ofOperator: ofOperator) { $0 == vhost }[vhost] ?? []
  }

  /// The same of several, by virtual host.
  func policies(ofOperator: Bool, where isWanted: (String) -> Bool) throws(DocumentError)
    -> [String: [NamedPolicy]]
  {
    var byVhost: [String: [NamedPolicy]] = [:]
    for item in try policyItems(ofOperator: ofOperator) where isWanted(item.vhost) {
      let name = item["name"]?.string ?? "without a name"
      byVhost[item.vhost, default: []].append(
        try policy(item["value"] ?? item, name: name, ofOperator: ofOperator))
    }
    return byVhost
  }

  func policy(_ item: Item, name: String, ofOperator: Bool) throws(DocumentError)
    -> NamedPolicy
  {
    guard let text = item["pattern"]?.string else {
      throw failure(at: item.path + ["pattern"], "expected a regular expression as a string")
    }
    if TemplateMarker.occurs(in: text) || TemplateMarker.hasShellVariable(text),
      let problem = TemplateMarker.problem(in: text)
    {
      throw failure(at: item.path + ["pattern"], problem)
    }
    guard let members = item["definition"]?.members else {
      throw failure(at: item.path + ["definition"], "expected an object of policy keys")
    }
    guard let targets = NamedPolicy.Target.covered(by: item.applyTo) else {
      throw failure(at: item.path + ["apply-to"], "expected \(NamedPolicy.Target.forms)")
    }
    var priority: Int64 = 0
    if let given = item["priority"] {
      guard let number = Int64(given.string ?? given.value.text()) else {
        throw failure(at: given.path, "expected a whole number")
      }
      priority = number
    }
    let pattern: PolicyPattern
    do throws(QueueValueProblem) {
      // A policy for exchanges is never matched, so its pattern need not compile.
      pattern = try PolicyPattern(targets.isEmpty ? "" : text)
    } catch {
      throw failure(at: item.path + ["pattern"], error.text)
    }
    let path = item.path + ["definition"]
    let definition = try settings(targets.isEmpty ? [] : members, at: path, in: .policy)
    if let problem = MirroringKeys(definition).problem { throw failure(at: path, problem) }
    return NamedPolicy(
      name: name, isOperatorPolicy: ofOperator, pattern: pattern, targets: targets,
      priority: priority, definition: definition)
  }

  // MARK: - Queues

  /// The queue `NAME`, `NAME@VHOST` or `VHOST/NAME`.
  func queue(_ written: String) throws(DocumentError) -> Queue {
    let queues = try section("queues").map { (name: $0["name"]?.string ?? "", item: $0) }
    var found = queues.filter { $0.name == written }
    if found.isEmpty {
      found = queues.filter { name, item in
        let vhost = item.vhost
        return written == "\(name)@\(vhost)" || written == "\(vhost)/\(name)"
          || (vhost == "/" && written == "/\(name)")
      }
    }
    guard let first = found.first else {
      let names = queues.map { $0.name }
      let qualified = queues.map { "\($0.name)@\($0.item.vhost)" }
      let hint =
        queues.isEmpty
        ? "; the file has no queues"
        : NearestName.suggestion(
          for: written, among: written.contains(byte: "@") ? qualified + names : names + qualified)
      throw DocumentError(
        file: source.name, line: nil, problem: "--like: no queue named \"\(written)\"\(hint)",
        isAboutOption: true)
    }
    guard found.allSatisfy({ $0.item.vhost == first.item.vhost }) else {
      let choices = found.prefix(8).map { "\($0.name)@\($0.item.vhost)" }.joined(separator: ", ")
      throw DocumentError(
        file: source.name, line: nil,
        problem: "--like: \(found.count) virtual hosts have a queue \"\(written)\"; "
          + "write QUEUE@VHOST, such as \(choices)", isAboutOption: true)
    }
    return try queue(first.item, name: first.name)
  }

  func queue(_ item: Item, name: String) throws(DocumentError) -> Queue {
    var omitted: [OmittedSetting] = []
    for (flag, value) in [("durable", false), ("auto_delete", true), ("exclusive", true)]
    where item[flag]?.value == JSONValue.bool(value) {
      omitted.append(
        OmittedSetting(
          .definitions, key: value ? flag : "non-durable",
          reason: "test queues must outlive connections and restarts, as quorum queues always do"))
    }
    var type = item["arguments"]?["x-queue-type"]?.string ?? item["type"]?.string
    // The default queue type applies only to queues that could be quorum queues. A node's own
    // export names the type of each queue that is not classic.
    if type == nil, omitted.isEmpty, root["rabbitmq_version"] == nil {
      type = defaultQueueTypes[item.vhost] ?? root.defaultQueueType
    }
    var target = NamedPolicy.Target.classic
    if type == "quorum" || type == "rabbit_quorum_queue" { target = .quorum }
    if type == "stream" || type == "rabbit_stream_queue" { target = .stream }
    var known: [JSONMember] = []
    if let given = item["arguments"] {
      guard let members = given.members else { throw failure(at: given.path, "expected an object") }
      for member in members {
        if QueueKey.named(member.name, in: .argument) != nil, member.value != .null {
          known.append(member)
        } else {
          omitted.append(
            OmittedSetting(.argument, key: member.name, reason: "not an argument that Stoat knows"))
        }
      }
    }
    let arguments = try settings(known, at: item.path + ["arguments"], in: .argument)
    return Queue(
      name: name, vhost: item.vhost, target: target, arguments: arguments, omitted: omitted)
  }

  // MARK: - The rest

  /// An entry for each section that test nodes do not get, with the number of its entries.
  func omitted(vhost: String, hasModelQueue: Bool) throws(DocumentError) -> [OmittedSetting] {
    var result: [OmittedSetting] = []
    func add(_ what: String, _ count: Int, _ reason: String) {
      guard count > 0 else { return }
      result.append(OmittedSetting(.definitions, key: "\(what) (\(count))", reason: reason))
    }
    for (name, reason) in Self.unusedSections {
      guard let item = root[name] else { continue }
      if case .array(let elements) = item.value {
        add(name, elements.count, reason)
      } else {
        add(name, item.members?.count ?? 1, reason)
      }
    }
    let components = try section("parameters").map { $0["component"]?.string ?? "other" }
    for component in Set(components).subtracting(["policy", "operator_policy"]).sorted() {
      let isRemote = component.hasPrefix("shovel") || component.hasPrefix("federation")
      add(
        "parameters: \(component)", components.count(where: { $0 == component }),
        isRemote ? "they would contact other systems" : "Stoat imports no parameters")
    }
    let queues = try section("queues").count
    if hasModelQueue {
      add("other queues", queues - 1, "--like names one queue")
    } else {
      add("queues", queues, "Stoat declares its own; --like QUEUE gives them the settings of one")
    }
    let everyPolicy = try policyItems(ofOperator: false) + policyItems(ofOperator: true)
    add(
      "policies of other virtual hosts", everyPolicy.count(where: { $0.vhost != vhost }),
      "one virtual host is tested; --like QUEUE@VHOST chooses it")
    return result
  }
}
