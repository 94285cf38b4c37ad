import CanonicalJSON
import Configurations
import Environment
import Features
import Harness
import Judging
import Procedures
import Report

/// The user's export as the test cluster gets it. It keeps their limits, and has no user, secret
/// or address of theirs.
struct TestExport: Sendable {
  private typealias Queue = MigrationTopology.Queue

  /// The virtual host that stands for the other systems that shovels and federation reach.
  static let standInVhost = "stoat-stand-in"
  private static let longestRetry: Int64 = 5_000
  /// In milliseconds. No run lasts so long.
  static let longTime: Int64 = 1_800_000
  static let maxSample = 500
  /// Besides one for each queue: those of the publishers, and of the drain.
  private static let ownConnections = 10

  /// How it differs from the export.
  private(set) var notes: [String] = []
  /// The labels of the retry queues that got a shorter TTL beside that of their policy.
  private(set) var addedTTLs: Set<String> = []
  private var sections: [JSONMember] = []
  private let links: [MigrationLink]
  private let hasOwnClients: Bool
  /// Whether a retry queue would expire, because no generated client declares or consumes it.
  private let raisesExpiry: Bool

  /// `release` is what the test nodes run. For generated clients, it keeps at most `sample` durable
  /// queues, but all whose labels are `required`. The user's programs get all, with the arguments
  /// that they declare.
  init(_ topology: MigrationTopology, sample: Int?, required: Set<String>, release: BrokerRelease) {
    let queues = Self.sample(topology, limit: sample ?? .max, required: required)
    hasOwnClients = sample != nil
    raisesExpiry =
      sample != nil
      && queues.contains {
        $0.isRetryQueue && $0.settings["expires"]?.integer ?? .max < Self.longTime
      }
    let durable = [queues, topology.queues].map { $0.count { !$0.isTemporary } }
    if durable[0] < durable[1] {
      notes.append(
        "It took \(durable[0]) of \(Readable.count(durable[1])) durable queues, from every group "
          + "in turn; --sample changes the number.")
    }
    let names = Set(queues.map { [$0.vhost, $0.name] })
    links = topology.links.filter { link in
      [link.source, link.destination].allSatisfy { end in
        guard let vhost = end?.vhost, let queue = end?.queue else { return true }
        return names.contains([vhost, queue])
      }
    }
    let kept = Set(links.map { [$0.vhost, $0.name] })
    let omitted = topology.links.filter { !kept.contains([$0.vhost, $0.name]) }
    note("It left out these shovels, because it lacked their queues", omitted.map(\.name))
    let version = JSONValue.string(release.description)
    sections = [JSONMember("rabbit_version", version), JSONMember("rabbitmq_version", version)]
    let exported = Dictionary(grouping: topology.exported("vhosts")) { $0.text("name") }
    add("vhosts", topology.vhosts.map { Self.vhost($0, like: exported[$0]?.first) })
    let limits = vhostLimits(of: topology, keeping: queues)
    addPolicies(of: topology, beside: limits)
    let typed = topology.vhosts.filter {
      Self.vhost($0, like: exported[$0]?.first)["metadata"] != nil
    }
    addQueues(queues, typedIn: Set(typed))
    addRoutes(of: topology, to: names)
    if !links.isEmpty {
      notes.append(
        "Shovels and federation upstreams reached a virtual host of the test cluster in place of "
          + "other systems. Messages that pass federation, or a shovel from an exchange, were not "
          + "followed.")
    }
  }

  /// The whole export, from which the tested procedure is derived. Nothing imports its links.
  var text: String {
    let links = linkEntries(standIn: ["amqp://stand-in.invalid"])
    let all = sections.map { section in
      guard section.name == "parameters", case .array(let own) = section.value else {
        return section
      }
      return JSONMember(section.name, .array(own + links))
    }
    return String(decoding: DecimalNumbers.unmarking(JSONValue.object(all).bytes()), as: UTF8.self)
  }

  /// What the test cluster imports, in this order: a shovel would create a missing queue itself.
  /// `addresses` are AMQP URIs of the cluster without a virtual host.
  func imports(addresses: [String]) -> [[UInt8]] {
    let standIns = links.indices.filter { links[$0].kind == .shovel }.flatMap { index in
      ["source", "target"].map { end -> JSONValue in
        [
          "vhost": .string(Self.standInVhost), "name": .string(Self.standIn(end, of: links[index])),
          "durable": true, "auto_delete": false, "arguments": ["x-queue-type": "quorum"],
        ]
      }
    }
    let vhosts: JSONValue = [["name": .string(Self.standInVhost)]]
    let later: [JSONValue] = [
      ["vhosts": vhosts, "queues": .array(standIns)],
      ["vhosts": vhosts, "parameters": .array(linkEntries(standIn: addresses))],
    ]
    return ([.object(sections)] + (links.isEmpty ? [] : later)).map {
      DecimalNumbers.unmarking($0.bytes())
    }
  }

  /// The queue that stands for the `source` or `target` of a shovel in another system.
  static func standIn(_ end: String, of shovel: MigrationLink) -> String {
    "\(end) of \(shovel.name.prefix(40)) "
      + String(FNV1a.hash64("\(shovel.vhost)/\(shovel.name)".utf8) & 0xffff_ffff, radix: 16)
  }

  private mutating func add(_ section: String, _ entries: [JSONValue]) {
    sections.append(JSONMember(section, .array(entries)))
  }

  private static func sample(_ topology: MigrationTopology, limit: Int, required: Set<String>)
    -> [Queue]
  {
    let inTurn = topology.queues.filter { !$0.isTemporary }.grouped(by: \.group)
      .flatMap { $0.enumerated() }.sorted { $0.offset < $1.offset }
    let durable = inTurn.map(\.element).enumerated()
      .filter { $0.offset < limit || required.contains($0.element.label) }.map(\.element)
    // Generated clients would neither empty these nor declare them again after a fault.
    let others = topology.queues.filter { limit == .max && $0.isTemporary && $0.outlivesClients }
    return durable + others
  }

  /// The parameters that leave the script as much room as the user's limits do.
  private mutating func vhostLimits(of topology: MigrationTopology, keeping queues: [Queue])
    -> [JSONValue]
  {
    var raised: [String] = []
    let parameters = topology.vhosts.compactMap { vhost -> JSONValue? in
      let kept = Int64(queues.count { $0.vhost == vhost })
      var limits: [JSONMember] = []
      if let limit = topology.limit("max-queues", of: vhost) {
        let omitted = Int64(topology.queues.count { $0.vhost == vhost }) - kept
        limits.append(JSONMember("max-queues", .integer(max(kept, limit - omitted))))
      }
      if let limit = topology.limit("max-connections", of: vhost) {
        let own = hasOwnClients ? kept + Int64(Self.ownConnections) : 0
        limits.append(JSONMember("max-connections", .integer(min(limit, 1 << 30) + own)))
        if hasOwnClients { raised.append(vhost) }
      }
      if limits.isEmpty { return nil }
      return [
        "vhost": .string(vhost), "component": "vhost-limits", "name": "limits",
        "value": .object(limits),
      ]
    }
    note("Stoat's clients did not count towards max-connections in these virtual hosts", raised)
    return parameters
  }

  private static func vhost(_ name: String, like exported: JSONValue?) -> JSONValue {
    let key = "default_queue_type"
    guard let type = exported?.text(key) ?? exported?["metadata"]?.text(key), type != "undefined"
    else { return ["name": .string(name)] }
    return ["name": .string(name), "metadata": .object([JSONMember(key, .string(type))])]
  }

  /// `prefix` is that of the keys.
  private func adapted(_ settings: JSONValue?, prefix: String) -> [JSONMember] {
    guard case .object(let members)? = settings else { return [] }
    return members.filter { !$0.isSecret }.map { member in
      guard raisesExpiry, member.name == prefix + "expires", case .integer(let value) = member.value
      else { return member }
      return JSONMember(member.name, .integer(max(value, Self.longTime)))
    }
  }

  private mutating func addPolicies(of topology: MigrationTopology, beside limits: [JSONValue]) {
    let export = self
    func cleaned(_ policy: JSONValue) -> JSONValue {
      let kept = export.adapted(policy["definition"], prefix: "").filter {
        !MigrationTopology.needsPlugin(policyKey: $0.name)
      }
      // A policy must not be empty, and even one without effect hides those below it.
      let placeholder = [JSONMember("max-length-bytes", .integer(1 << 50))]
      return policy.replacing("definition", with: .object(kept.isEmpty ? placeholder : kept))
    }
    add("policies", topology.policies(ofOperator: false).map(cleaned))
    add(
      "parameters",
      limits
        + topology.policies(ofOperator: true).map(cleaned).map { policy in
          let keys = ["pattern", "apply-to", "priority", "definition"]
          return [
            "vhost": policy["vhost"] ?? "/", "component": "operator_policy",
            "name": policy["name"] ?? "",
            "value": .object(keys.map { JSONMember($0, policy[$0] ?? .null) }),
          ]
        })
  }

  /// In `vhosts`, a queue without a type would get the default, even if it is classic today.
  private mutating func addQueues(_ queues: [Queue], typedIn vhosts: Set<String>) {
    let labels = Set(queues.map(\.label))
    var shortened: [String] = []
    let entries = queues.map { queue -> JSONValue in
      var arguments = JSONValue.object(adapted(queue.entry["arguments"], prefix: "x-"))
      let retries = queue.isRetryQueue && queue.deadLetterTargets.contains(where: labels.contains)
      if hasOwnClients, retries, queue.settings["message-ttl"]?.integer ?? 0 > Self.longestRetry {
        arguments = arguments.replacing("x-message-ttl", with: .integer(Self.longestRetry))
        shortened.append(queue.label)
      }
      let type = queue.isClassic && !vhosts.contains(queue.vhost) ? nil : queue.declaredType
      return [
        "vhost": .string(queue.vhost), "name": .string(queue.name),
        "durable": queue.entry["durable"] ?? true, "auto_delete": false,
        "arguments": type.map { arguments.replacing("x-queue-type", with: .string($0)) }
          ?? arguments,
      ]
    }
    add("queues", entries)
    let withoutArgument = queues.filter { $0.entry["arguments"]?["x-message-ttl"] == nil }
    addedTTLs = Set(withoutArgument.map(\.label)).intersection(shortened)
    note("It shortened the TTL of these retry queues to 5 s", shortened)
    if raisesExpiry {
      notes.append("No queue could expire, because its clients do not declare retry queues.")
    }
  }

  private mutating func addRoutes(of topology: MigrationTopology, to queues: Set<[String]>) {
    let usable = Set(topology.exchanges.filter { !$0.isOfPlugin }.map { [$0.vhost, $0.name] })
    add(
      "exchanges",
      topology.proposed("exchanges").filter { exchange in
        let name = exchange.text("name") ?? ""
        return usable.contains([exchange.text("vhost") ?? "/", name]) && !name.hasBytePrefix("amq.")
      })
    add(
      "bindings",
      topology.proposed("bindings").filter { binding in
        let vhost = binding.text("vhost") ?? "/"
        return usable.contains([vhost, binding.text("source") ?? ""])
          && (binding.text("destination_type") == "queue" ? queues : usable)
            .contains([vhost, binding.text("destination") ?? ""])
      })
    note(
      "It left out these exchanges of plugins, with their bindings",
      topology.exchanges.filter(\.isOfPlugin).map(\.name))
  }

  private mutating func note(_ text: String, _ names: [String]) {
    if names.isEmpty { return }
    notes.append("\(text): \(names.abridged).")
  }

  /// Each link is built from its names alone, so it contains none of the user's URIs.
  private func linkEntries(standIn addresses: [String]) -> [JSONValue] {
    let standIn = JSONValue.texts(addresses.map { "\($0)/\(Self.standInVhost)" })
    return links.map { link in
      var value = link.kind == .upstream ? ["uri": standIn] : link.members
      if let source = link.source, let destination = link.destination {
        let from = Self.end("src", source, or: Self.standIn("source", of: link), at: standIn)
        var to = destination
        if link.readsLocalExchange { to.vhost = nil }
        value = .object(
          from + Self.end("dest", to, or: Self.standIn("target", of: link), at: standIn) + [
            JSONMember("ack-mode", .string(link.ackMode)), JSONMember("reconnect-delay", 1),
            JSONMember("dest-add-forward-headers", true),
          ])
      }
      return [
        "vhost": .string(link.vhost), "component": .string(link.kind.rawValue),
        "name": .string(link.name), "value": value,
      ]
    }
  }

  private static func end(
    _ side: String, _ end: MigrationLink.End, or standIn: String, at addresses: JSONValue
  ) -> [JSONMember] {
    guard let vhost = end.vhost, end.queue != nil || end.exchange != nil else {
      return [JSONMember("\(side)-uri", addresses), JSONMember("\(side)-queue", .string(standIn))]
    }
    let path = RichText.url(ofPath: vhost).replacing("/", with: "%2F")
    let names =
      end.queue.map { [("queue", $0)] } ?? [("exchange", end.exchange), ("exchange-key", end.key)]
    return [JSONMember("\(side)-uri", .string("amqp:///" + path))]
      + names.compactMap { key, name in name.map { JSONMember("\(side)-\(key)", .string($0)) } }
  }
}

extension MigrationLink {
  var readsLocalExchange: Bool { source?.vhost != nil && source?.queue == nil }
}

extension MigrationTopology {
  /// A limit of a virtual host, which an export has as a parameter, or in the virtual host's entry.
  fileprivate func limit(_ key: String, of vhost: String) -> Int64? {
    let parameters = exported("parameters").filter {
      $0["component"] == "vhost-limits" && $0.text("vhost") == vhost
    }
    let entries = exported("vhosts").filter { $0.text("name") == vhost }
    for limits in parameters.map({ $0["value"] }) + entries.map({ $0["limits"] }) {
      if case .integer(let limit)? = limits?[key] { return limit < 0 ? nil : limit }
    }
    return nil
  }
}
