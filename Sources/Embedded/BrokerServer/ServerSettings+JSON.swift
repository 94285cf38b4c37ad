import Broker
package import CanonicalJSON
import Environment
import Sockets

extension ServerSettings {
  private static let members = [
    "name", "listen", "peerListen", "peers", "data", "control", "netTick", "user", "password",
    "segmentSize", "memoryLimit", "logs", "plantedBugs", "partitionHandling",
  ]

  /// The settings as the file of `--config` has them; times are nanoseconds.
  package var json: JSONValue {
    [
      "name": .string(name),
      "listen": .string("\(listen)"),
      "peerListen": peerListen.map { .string("\($0)") } ?? .null,
      "peers": .object(peers.map { JSONMember($0.name, .string("\($0.endpoint)")) }),
      "data": .string(directory),
      "control": controlPath.map { .string($0) } ?? .null,
      "netTick": .nanoseconds(netTick),
      "partitionHandling": .string(partitionHandling.rawValue),
      "user": .string(user),
      "password": .string(password),
      "segmentSize": .integer(Int64(segmentSize)),
      "memoryLimit": memoryLimit.map { .integer(Int64($0)) } ?? .null,
      "logs": logs.json,
      "plantedBugs": .array(planted.names.map { .string($0) }),
    ]
  }

  /// Takes over what a file says; what it leaves out stays as it is.
  package mutating func read(_ written: JSONReader) throws(JSONError) {
    let file = try written.withCanonicalKeys(Self.members)
    if let value = try file.optional("name") { name = try value.string() }
    if let value = try file.optional("listen") { listen = try value.endpoint() }
    if let value = try file.optional("peerListen") { peerListen = try value.endpoint() }
    if let value = try file.optional("peers") {
      peers = []
      for (name, place) in try value.members() {
        peers.append(Peer(name: name, endpoint: try place.endpoint()))
      }
    }
    if let value = try file.optional("data") { directory = try value.string() }
    if let value = try file.optional("control") { controlPath = try value.string() }
    if let value = try file.optional("netTick") { netTick = try value.nanosecondsOrDuration() }
    if let value = try file.optional("partitionHandling") {
      partitionHandling = try value.partitionHandling()
    }
    if let value = try file.optional("user") { user = try value.string() }
    if let value = try file.optional("password") { password = try value.string() }
    if let value = try file.optional("segmentSize") {
      segmentSize = try value.writtenSize(in: Self.segmentSizes)
    }
    if let value = try file.optional("memoryLimit") {
      memoryLimit = try value.writtenSize(in: Self.memoryLimits)
    }
    if let value = try file.optional("logs") { try logs.read(value) }
    if let value = try file.optional("plantedBugs") {
      planted = []
      for bug in try value.array() {
        guard let found = PlantedBugs(named: try bug.string()) else {
          throw bug.mismatch(expected: "one of " + PlantedBugs.allNames.joined(separator: ", "))
        }
        planted.insert(found)
      }
    }
  }
}

extension LogLimits {
  fileprivate var json: JSONValue {
    .object(LogLimit.allCases.map { JSONMember($0.rawValue, .integer(Int64(self[$0]))) })
  }

  fileprivate mutating func read(_ written: JSONReader) throws(JSONError) {
    let file = try written.withCanonicalKeys(LogLimit.allNames)
    for limit in LogLimit.allCases {
      if let value = try file.optional(limit.rawValue) {
        self[limit] =
          try limit.isSize ? value.writtenSize(in: limit.range) : value.integer(in: limit.range)
      }
    }
  }
}

extension JSONReader {
  /// A number counts nanoseconds, as `ServerSettings.json` writes them; a string has a unit.
  fileprivate func nanosecondsOrDuration() throws(JSONError) -> Duration {
    if case .integer = value { return try duration() }
    return try writtenDuration()
  }

  fileprivate func partitionHandling() throws(JSONError) -> NodeConfiguration.PartitionHandling {
    let text = try string()
    guard let mode = WrittenName.choice(text, of: NodeConfiguration.PartitionHandling.self) else {
      let names = NodeConfiguration.PartitionHandling.allCases.map { $0.rawValue }
      throw mismatch(expected: "one of " + names.joined(separator: ", "))
    }
    return mode
  }

  fileprivate func endpoint() throws(JSONError) -> TCPEndpoint {
    guard let endpoint = TCPEndpoint(try string()) else {
      throw mismatch(expected: "a numeric IPv4 address and a port, like 127.0.0.1:5672")
    }
    return endpoint
  }
}
