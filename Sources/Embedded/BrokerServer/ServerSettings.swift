package import Broker
import Environment
import Glibc
package import Sockets

/// How one node of the broker runs on a machine.
package struct ServerSettings: Hashable, Sendable {
  /// Another node, and where it is reached, which may be a relay.
  package struct Peer: Hashable, Sendable {
    /// Its name.
    package var name: String
    /// Where this node finds it.
    package var endpoint: TCPEndpoint

    /// Another node.
    package init(name: String, endpoint: TCPEndpoint) {
      self.name = name
      self.endpoint = endpoint
    }
  }

  /// The node's name in its cluster.
  package var name = "n1"
  /// Where clients connect.
  package var listen = TCPEndpoint.loopback(port: 5672)
  /// Where other nodes connect; nil for a node that is alone.
  package var peerListen: TCPEndpoint?
  /// All other nodes of the cluster.
  package var peers: [Peer] = []
  /// The directory of what it keeps.
  package var directory = "stoat-data"
  /// The unix socket on which it answers `ControlRequest`s; nil for `defaultControlPath`.
  package var controlPath: String?
  /// How long another node may be silent before it counts as down.
  package var netTick = Duration.seconds(5)
  /// The response to a network partition.
  package var partitionHandling = NodeConfiguration.PartitionHandling.ignore
  /// The user that is there from the beginning.
  package var user = "guest"
  /// That user's password.
  package var password = "guest"
  /// The size at which the journal begins another file, in bytes.
  package var segmentSize = 64 << 20
  /// How many bytes its queues may hold before publishers have to wait; nil for two fifths of the
  /// machine's memory.
  package var memoryLimit: Int?
  /// How long the logs of quorum queues become, and the messages between nodes.
  package var logs = LogLimits()
  /// The mistakes that it makes on purpose.
  package var planted: PlantedBugs = []

  /// The control socket of a node without `controlPath`. Only one node can lock a data directory,
  /// so two nodes never share it.
  package static func defaultControlPath(in directory: String) -> String {
    directory + "/control.sock"
  }

  /// What `segmentSize` may be.
  package static let segmentSizes = 1 << 16...1 << 31
  /// What `memoryLimit` may be.
  package static let memoryLimits = 1 << 20...1 << 50

  /// What the machine has, in bytes.
  private static var machineMemory: Int {
    sysconf(Int32(_SC_PHYS_PAGES)) * sysconf(Int32(_SC_PAGESIZE))
  }

  /// One node on 127.0.0.1:5672.
  package init() {}

  /// What the node itself has to know.
  package var configuration: NodeConfiguration {
    var configuration = NodeConfiguration(
      name: name, cluster: (peers.map(\.name) + [name]).sorted())
    configuration.user = user
    configuration.password = password
    configuration.netTick = netTick
    configuration.partitionHandling = partitionHandling
    configuration.segmentSize = segmentSize
    configuration.memoryLimit = memoryLimit ?? Self.machineMemory / 5 * 2
    configuration.logs = logs
    configuration.planted = planted
    return configuration
  }

  /// What cannot be right about these settings, for people; nil if nothing is seen.
  package var problem: String? {
    let names = peers.map(\.name) + [name]
    if let bad = names.first(where: { !Self.isName($0) }) {
      return "'\(bad)' is not a valid node name: use at most 64 letters, digits and -._@"
    }
    if Set(names).count < names.count { return "two nodes have the same name: \(names)" }
    if !peers.isEmpty, peerListen == nil {
      return "a node with peers needs --peer-listen ADDRESS:PORT"
    }
    guard netTick < .milliseconds(100) else { return nil }
    return "the net-tick is \(netTick.written); the minimum is 100 ms. Write it with a unit, such "
      + "as \"5s\": a number alone in a configuration file counts nanoseconds"
  }

  private static func isName(_ name: String) -> Bool {
    1...64 ~= name.utf8.count
      && name.utf8.allSatisfy { byte in
        UInt8(ascii: "a")...UInt8(ascii: "z") ~= byte
          || UInt8(ascii: "A")...UInt8(ascii: "Z") ~= byte
          || UInt8(ascii: "0")...UInt8(ascii: "9") ~= byte || "-._@".utf8.contains(byte)
      }
  }
}
