import CanonicalJSON
import Environment
package import Harness
package import Operations
package import YAMLDocuments

/// Reads the definitions that Stoat creates for an application, and notes what it leaves out.
package struct ApplicationImport: Sendable {
  private typealias Item = DefinitionsFile.Item
  private typealias VirtualHost = ApplicationDefinitions.VirtualHost

  package private(set) var definitions = ApplicationDefinitions()
  package private(set) var omitted: [OmittedSetting] = []
  private var positions = ["/": 0]

  package init(_ source: NamedText) throws(DocumentError) {
    let file = try DefinitionsFile(source)
    for item in try file.section("vhosts") {
      let host = try position(of: file.text("name", of: item), at: item, in: file)
      definitions.virtualHosts[host].defaultsToQuorum = item.defaultQueueType == "quorum"
    }
    for item in try file.section("users") {
      definitions.users.append(try file.text("name", of: item))
    }
    try readPermissions(of: file)
    try readPolicies(of: file)
    try readTopology(of: file)
    let parameters = try file.section("parameters").count {
      !["policy", "operator_policy"].contains($0["component"]?.string)
    }
    if parameters > 0 {
      omit("parameters (\(parameters))", "shovels and federation would contact other systems")
    }
    let used = definitions.virtualHosts.indices.filter { index in
      let host = definitions.virtualHosts[index]
      return !host.queues.isEmpty || !host.exchanges.isEmpty || !host.policies.isEmpty
    }
    if used.count == 1 { definitions.virtualHosts.swapAt(0, used[0]) }
  }

  private mutating func omit(_ key: String, _ reason: String) {
    omit(OmittedSetting(.definitions, key: key, reason: reason))
  }

  private mutating func omit(_ setting: OmittedSetting) {
    if !omitted.contains(setting) { omitted.append(setting) }
  }

  private mutating func position(of name: String, at item: Item, in file: DefinitionsFile)
    throws(DocumentError) -> Int
  {
    if let known = positions[name] { return known }
    guard !name.isEmpty, !name.contains(QualifiedName.separator) else {
      throw file.failure(at: item.path, "Stoat cannot create the virtual host \"\(name)\"")
    }
    positions[name] = definitions.virtualHosts.count
    definitions.virtualHosts.append(VirtualHost(name: name))
    return definitions.virtualHosts.count - 1
  }

  private mutating func readPermissions(of file: DefinitionsFile) throws(DocumentError) {
    let sections: [(String, [String], WritableKeyPath<VirtualHost, [JSONValue]>)] = [
      ("permissions", ["configure"], \.permissions),
      ("topic_permissions", ["exchange"], \.topicPermissions),
    ]
    for (section, keys, list) in sections {
      for item in try file.section(section) {
        var members = [JSONMember("vhost", .string(item.vhost))]
        for key in ["user", "write", "read"] + keys {
          members.append(JSONMember(key, .string(try file.text(key, of: item))))
        }
        // An export may grant permissions to users of an external backend.
        let user = try file.text("user", of: item)
        if !definitions.users.contains(user) { definitions.users.append(user) }
        let host = try position(of: item.vhost, at: item, in: file)
        definitions.virtualHosts[host][keyPath: list].append(.object(members))
      }
    }
  }

  private mutating func readPolicies(of file: DefinitionsFile) throws(DocumentError) {
    for isOperatorPolicy in [false, true] {
      var ranked: [(item: Item, policy: NamedPolicy)] = []
      for item in try file.policyItems(ofOperator: isOperatorPolicy) {
        let name = try file.text("name", of: item)
        ranked.append(
          (item, try file.policy(item["value"] ?? item, name: name, ofOperator: isOperatorPolicy)))
      }
      for (item, policy) in ranked.sorted(by: { $0.policy.priority > $1.policy.priority }) {
        let body = item["value"] ?? item
        var definition = policy.definition
        if let alternate = body["definition"]?["alternate-exchange"]?.string {
          definition["alternate-exchange"] = .string(alternate)
        }
        for entry in definition.entries {
          let reason =
            entry.key.hasPrefix("federation-")
            ? "federation would contact other systems"
            : SensitiveSetting.reason(key: entry.key, value: entry.value.description)
          guard let reason else { continue }
          definition[entry.key] = nil
          omit(OmittedSetting(.policy, key: entry.key, reason: reason))
        }
        let host = try position(of: item.vhost, at: item, in: file)
        definitions.virtualHosts[host].policies.append(
          ApplicationDefinitions.Policy(
            name: policy.name, pattern: try file.text("pattern", of: body), applyTo: body.applyTo,
            isOperatorPolicy: isOperatorPolicy, definition: definition))
      }
    }
  }

  private mutating func readTopology(of file: DefinitionsFile) throws(DocumentError) {
    for item in try file.section("exchanges") {
      var exchange = try ApplicationDefinitions.Exchange(
        name: file.text("name", of: item), type: file.text("type", of: item))
      if exchange.name.isEmpty || exchange.name.hasBytePrefix("amq.") { continue }
      exchange.isDurable = item["durable"]?.value != false
      exchange.autoDeletes = item["auto_delete"]?.value == true
      exchange.isInternal = item["internal"]?.value == true
      exchange.arguments = .object(item["arguments"]?.members ?? [])
      let host = try position(of: item.vhost, at: item, in: file)
      definitions.virtualHosts[host].exchanges.append(exchange)
    }
    var skipped: Set<String> = []
    for item in try file.section("queues") {
      let queue = try file.queue(item, name: file.text("name", of: item))
      guard queue.flags.isEmpty, !queue.isDeclaredOnlyByClients else {
        skipped.insert(QualifiedName.of(queue.name, in: queue.vhost))
        continue
      }
      for setting in queue.omitted { omit(setting) }
      var arguments = queue.arguments
      arguments["x-queue-type"] =
        switch queue.target {
        case .classic: nil
        case .quorum: .string("quorum")
        case .stream: .string("stream")
        }
      let host = try position(of: item.vhost, at: item, in: file)
      definitions.virtualHosts[host].queues.append(.init(name: queue.name, arguments: arguments))
    }
    if !skipped.isEmpty { omit("temporary queues (\(skipped.count))", "clients declare them") }
    for item in try file.section("bindings") {
      var binding = try ApplicationDefinitions.Binding(
        source: file.text("source", of: item), destination: file.text("destination", of: item))
      binding.leadsToExchange = item["destination_type"]?.string == "exchange"
      binding.key = item["routing_key"]?.string ?? ""
      binding.arguments = .object(item["arguments"]?.members ?? [])
      let queue = QualifiedName.of(binding.destination, in: item.vhost)
      if binding.source.isEmpty || (!binding.leadsToExchange && skipped.contains(queue)) {
        continue
      }
      let host = try position(of: item.vhost, at: item, in: file)
      definitions.virtualHosts[host].bindings.append(binding)
    }
  }

  /// Without the keys and arguments that the tested type does not support. With `keepsMirroring`,
  /// mirrored queues follow the `ha-` keys of their own policies.
  package func adapted(to kind: QueueKind, keepsMirroring: Bool) -> ApplicationImport {
    var adapted = self
    func supported(_ settings: QueueSettings, in place: QueueKey.Place) -> QueueSettings {
      var kept = settings
      for entry in settings.entries where kind == .quorum {
        guard let omission = QuorumSupport.omission(of: entry, in: place) else { continue }
        kept[entry.key] = nil
        adapted.omit(omission)
      }
      return kept
    }
    for (index, var host) in definitions.virtualHosts.enumerated() {
      for (place, queue) in host.queues.enumerated() where queue.arguments["x-queue-type"] == nil {
        host.queues[place].arguments = supported(queue.arguments, in: .argument)
      }
      for (place, policy) in host.policies.enumerated() {
        var definition = policy.definition
        if policy.covers(.quorum) { definition = supported(definition, in: .policy) }
        // The test nodes have other names.
        if case .list(let nodes)? = definition["ha-params"] {
          definition["ha-mode"] = .string("exactly")
          definition["ha-params"] = .integer(Int64(nodes.count))
        }
        for entry in definition.entries
        where entry.key.hasPrefix("ha-") && !(kind == .mirrored && keepsMirroring) {
          definition[entry.key] = nil
        }
        host.policies[place].definition = definition
      }
      adapted.definitions.virtualHosts[index] = host
    }
    return adapted
  }
}

extension DefinitionsFile {
  fileprivate func text(_ key: String, of item: Item) throws(DocumentError) -> String {
    guard let text = item[key]?.string else {
      throw failure(at: item.path + [key], "expected a string")
    }
    return text
  }
}
