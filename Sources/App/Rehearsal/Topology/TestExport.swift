import CanonicalJSON
import Configurations
import Environment
import Features
import Harness
import Judging
import Procedures
import Report

/// The user's export as the test cluster gets it. It has no user, secret or address of theirs, and
/// no setting that would drop a message on purpose, so every missing message is a loss.
struct TestExport: Sendable {
  private typealias Queue = MigrationTopology.Queue

  /// The virtual host that stands for the other systems that shovels and federation reach.
  static let standInVhost = "stoat-stand-in"
  private static let longestRetry: Int64 = 5_000
  /// The settings that drop messages: a value below `least` becomes `raised`.
  private static let floors: [(key: String, least: Int64, raised: Int64)] = [
    ("message-ttl", 3_600_000, 3_600_000), ("expires", 1_800_000, 3_600_000),
    ("max-length", 10_000, 1_000_000), ("max-length-bytes", 100 << 20, 1 << 30),
  ]

  /// How it differs from the export.
  private(set) var notes: [String] = []
  private var sections: [JSONMember] = []
  private let links: [MigrationLink]

  /// Keeps at most `limit` durable queues. `release` is what the test nodes run.
  init(_ topology: MigrationTopology, limit: Int, release: BrokerRelease) {
    let queues = Self.sample(topology, limit: limit, release: release)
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
    note("It left out the limits of these virtual hosts", Self.limitedVhosts(of: topology))
    addPolicies(of: topology)
    addQueues(queues)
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

  private static func sample(_ topology: MigrationTopology, limit: Int, release: BrokerRelease)
    -> [Queue]
  {
    let durable = topology.queues.filter { !$0.isTemporary }.grouped(by: \.group)
      .flatMap { $0.enumerated() }.sorted { $0.offset < $1.offset }.prefix(limit).map(\.element)
    let temporary = topology.queues.filter {
      $0.isTemporary && !release.has(.transientQueuesDenied) && $0.entry["exclusive"] != true
        && !$0.name.hasBytePrefix("amq.")
    }
    return durable + temporary.prefix(limit)
  }

  private static func limitedVhosts(of topology: MigrationTopology) -> [String] {
    let parameters = topology.exported("parameters").filter { $0["component"] == "vhost-limits" }
    let vhosts = topology.exported("vhosts").filter {
      ![nil, .null, [], [:]].contains($0["limits"])
    }
    return (parameters.compactMap { $0.text("vhost") } + vhosts.compactMap { $0.text("name") })
      .uniqued()
  }

  /// Without its limits, which would also apply to the test clients.
  private static func vhost(_ name: String, like exported: JSONValue?) -> JSONValue {
    let key = "default_queue_type"
    guard let type = exported?.text(key) ?? exported?["metadata"]?.text(key), type != "undefined"
    else { return ["name": .string(name)] }
    return ["name": .string(name), "metadata": .object([JSONMember(key, .string(type))])]
  }

  /// `prefix` is that of the keys.
  private static func raised(_ settings: JSONValue?, prefix: String) -> [JSONMember] {
    guard case .object(let members)? = settings else { return [] }
    return members.filter { !$0.isSecret }.map { member in
      guard let floor = floors.first(where: { prefix + $0.key == member.name }),
        case .integer(let value) = member.value, (0..<floor.least).contains(value)
      else { return member }
      return JSONMember(member.name, .integer(floor.raised))
    }
  }

  private mutating func addPolicies(of topology: MigrationTopology) {
    func cleaned(_ policy: JSONValue) -> JSONValue {
      let kept = Self.raised(policy["definition"], prefix: "").filter {
        !MigrationTopology.needsPlugin(policyKey: $0.name)
      }
      // A policy must not be empty, and even one without effect hides those below it.
      let placeholder = [JSONMember("max-length-bytes", .integer(1 << 50))]
      return policy.replacing("definition", with: .object(kept.isEmpty ? placeholder : kept))
    }
    add("policies", topology.policies(ofOperator: false).map(cleaned))
    add(
      "parameters",
      topology.policies(ofOperator: true).map(cleaned).map { policy in
        let keys = ["pattern", "apply-to", "priority", "definition"]
        return [
          "vhost": policy["vhost"] ?? "/", "component": "operator_policy",
          "name": policy["name"] ?? "",
          "value": .object(keys.map { JSONMember($0, policy[$0] ?? .null) }),
        ]
      })
  }

  private mutating func addQueues(_ queues: [Queue]) {
    let labels = Set(queues.map(\.label))
    var (shortened, raised) = ([String](), [String]())
    let entries = queues.map { queue -> JSONValue in
      var arguments = JSONValue.object(Self.raised(queue.entry["arguments"], prefix: "x-"))
      let retries = queue.isRetryQueue && queue.deadLetterTargets.contains(where: labels.contains)
      if retries, let ttl = queue.settings["message-ttl"]?.integer {
        arguments = arguments.replacing(
          "x-message-ttl", with: .integer(min(ttl, Self.longestRetry)))
        if ttl > Self.longestRetry { shortened.append(queue.label) }
      }
      let isRaised = Self.floors.contains { floor in
        queue.settings[floor.key]?.integer.map { (0..<floor.least).contains($0) } == true
          && !(retries && floor.key == "message-ttl")
      }
      if isRaised { raised.append(queue.label) }
      let type = queue.isClassic ? nil : queue.type.rawValue
      return [
        "vhost": .string(queue.vhost), "name": .string(queue.name),
        "durable": queue.entry["durable"] ?? true,
        "auto_delete": queue.entry["auto_delete"] ?? false,
        "arguments": type.map { arguments.replacing("x-queue-type", with: .string($0)) }
          ?? arguments,
      ]
    }
    add("queues", entries)
    note("It shortened the TTL of these retry queues to 5 s", shortened)
    note("It raised the TTL, expiry or length limit of these queues out of reach", raised)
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
