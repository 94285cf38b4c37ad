import RemoteHosts
import Capabilities
package import Planning
import CanonicalJSON
import Digests
import Harness
import SystemControl
import Systems

extension CellID {
  /// Members of a stored system that do not affect what is tested.
  private static let incidental: Set<String> = [
    "net_octet", "keep_data", "keep_remote", "attach_ca", "attach_certificate", "attach_key",
    "identities", "ssh_config", "accept_new_host_keys", "directory",
  ]

  /// How the remote hosts of a cell count for its ID.
  package enum Hosts {
    /// Only by their number, so that one can be renamed or replaced.
    case anonymous
    /// Also as the file names them, because an earlier cell differs in nothing else.
    case asWritten
    /// With their names and addresses.
    case inFull
  }

  /// The ID of the cell whose `settings` gave this spec. `expectation` is the text of the
  /// expectation that its runs are judged by; it counts only if the cell has `expect`.
  package init(
    of spec: RunSpec, settings: [Cell.Setting], expectation: String? = nil,
    hosts: Hosts = .inFull
  ) {
    func written(_ name: String) -> String? { settings.first { $0.name == name }?.value }
    var distinctions: [String] = spec.system.addresses.map { "vhost " + $0.credentials.virtualHost }
    if let expect = written("expect") {
      distinctions.append("expect " + (expectation ?? expect.lowercased()))
    }
    var normal = spec
    // A night traces wherever it can.
    if written("trace") == nil { normal.system.tracesReplicas = false }
    if hosts != .inFull, let inventory = normal.system.hosts.take()?.inventory {
      distinctions.append("hosts \(inventory.hosts.count)")
      if hosts == .asWritten { distinctions += settings.filter(\.namesHosts).map(\.value) }
    }
    // As the file writes them, so that the ID survives moving the file with these directories.
    normal.system.home = written("rabbitmq-home")
    normal.system.upgradeTo = written("upgrade-to")
    normal.system.plantedBugs = Set(spec.system.plantedBugs).sorted()
    if !spec.system.traits.startsRabbitMQ {
      normal.system.version = nil
      normal.system.home = nil
      normal.system.upgradeTo = nil
    }
    let parts: [JSONValue] = [
      .string(spec.seedlessDigest ?? ""), .bool(spec.control != nil),
      Self.essence(of: normal.json["system"] ?? JSONValue.null),
      .array(distinctions.map(JSONValue.string)),
    ]
    self.init(digest: SHA256Digest.of(JSONValue.array(parts).bytes()).description)
  }

  /// Unset members are dropped too, so that a new option does not change existing IDs.
  private static func essence(of value: JSONValue) -> JSONValue {
    switch value {
    case .array(let elements): return .array(elements.map { essence(of: $0) })
    case .object(let members):
      let unset: [JSONValue] = [.null, .bool(false), .array([])]
      let kept = members.filter { !incidental.contains($0.name) && !unset.contains($0.value) }
      return .object(kept.map { JSONMember($0.name, essence(of: $0.value)) })
    default: return value
    }
  }
}
