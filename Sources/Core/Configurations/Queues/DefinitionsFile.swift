import CanonicalJSON
import Environment
import Harness
import YAMLDocuments

/// A definitions export of a cluster or of one virtual host.
///
/// Only policies and queue arguments are read. Of the rest, which may hold secrets, only the number
/// of entries leaves this type.
struct DefinitionsFile {
  /// A value and its place in the file.
  private struct Item {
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
  }

  /// The queue that `--like` names.
  struct Queue {
    var name: String
    var vhost: String
    var target: NamedPolicy.Target
    var arguments: QueueSettings
    var omitted: [OmittedSetting]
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
  }

  private static func parse(_ source: NamedText) throws(DocumentError) -> JSONValue {
    do throws(JSONError) {
      return try JSONValue(parsingLeniently: source.text)
    } catch {
      guard case .syntax(let line, let column, let problem) = error else {
        throw DocumentError(file: source.name, line: nil, problem: "invalid JSON")
      }
      throw DocumentError(
        file: source.name, line: line, problem: "invalid JSON at column \(column): \(problem)")
    }
  }

  private func failure(at path: [String], _ problem: String) -> DocumentError {
    let steps = path.map { Int($0) == nil ? "." + $0 : "[\($0)]" }
    return DocumentError(
      file: source.name, line: JSONValue.line(of: path, in: source.text),
      path: String(steps.joined().dropFirst()), problem: problem)
  }

  private func section(_ name: String) throws(DocumentError) -> [Item] {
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

  private func policyItems(ofOperator: Bool) throws(DocumentError) -> [Item] {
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
    var found: [NamedPolicy] = []
    for item in try policyItems(ofOperator: ofOperator) where item.vhost == vhost {
      let name = item["name"]?.string ?? "without a name"
      let label = (ofOperator ? "operator policy " : "policy ") + name
      found.append(try policy(item["value"] ?? item, label: label))
    }
    return found
  }

  private func policy(_ item: Item, label: String) throws(DocumentError) -> NamedPolicy {
    guard let text = item["pattern"]?.string else {
      throw failure(at: item.path + ["pattern"], "expected a regular expression as a string")
    }
    guard let members = item["definition"]?.members else {
      throw failure(at: item.path + ["definition"], "expected an object of policy keys")
    }
    let applyTo = (item["apply-to"] ?? item["apply_to"])?.string ?? "all"
    guard let targets = NamedPolicy.Target.covered(by: applyTo) else {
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
      label: label, pattern: pattern, targets: targets, priority: priority, definition: definition)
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
        file: source.name, line: nil, problem: "--like: no queue named \"\(written)\"\(hint)")
    }
    guard found.allSatisfy({ $0.item.vhost == first.item.vhost }) else {
      let choices = found.prefix(8).map { "\($0.name)@\($0.item.vhost)" }.joined(separator: ", ")
      throw DocumentError(
        file: source.name, line: nil,
        problem: "--like: \(found.count) virtual hosts have a queue \"\(written)\"; "
          + "write QUEUE@VHOST, such as \(choices)")
    }
    return try queue(first.item, name: first.name)
  }

  private func queue(_ item: Item, name: String) throws(DocumentError) -> Queue {
    var omitted: [OmittedSetting] = []
    for (flag, value) in [("durable", false), ("auto_delete", true), ("exclusive", true)]
    where item[flag]?.value == JSONValue.bool(value) {
      omitted.append(
        OmittedSetting(
          .definitions, key: value ? flag : "non-durable",
          reason: "test queues must outlive connections and restarts, as quorum queues always do"))
    }
    var type = item["arguments"]?["x-queue-type"]?.string ?? item["type"]?.string
    // The default queue type applies only to queues that could be quorum queues.
    if type == nil, omitted.isEmpty { type = try defaultQueueType(of: item.vhost) }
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

  private func defaultQueueType(of vhost: String) throws(DocumentError) -> String? {
    let item = try section("vhosts").first { $0["name"]?.string == vhost } ?? root
    return (item["default_queue_type"] ?? item["metadata"]?["default_queue_type"])?.string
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
