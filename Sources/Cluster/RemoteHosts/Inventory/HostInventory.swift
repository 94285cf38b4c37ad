import Environment

/// The hosts over which the nodes of a cluster are spread, in their order.
package struct HostInventory: Hashable, Sendable {
  /// The most hosts: as many as a cluster may have nodes.
  package static let mostHosts = 28

  /// The hosts; at least one.
  package let hosts: [HostEntry]

  /// An inventory whose hosts are known to differ.
  package init(hosts: [HostEntry]) {
    self.hosts = hosts
  }

  /// The hosts that a command line names: `user@name:port`, with commas between them. Each is
  /// called by its name, and where that comes twice by its port as well.
  package init(destinations: String, identities: [String]) throws(InventoryError) {
    let texts = destinations.fields(separatedBy: ",", omittingEmpty: false).map { $0.trimmingSpace }
    guard texts.count <= Self.mostHosts else {
      throw InventoryError("\(texts.count) hosts: the maximum is \(Self.mostHosts)")
    }
    let places = try texts.map { (text) throws(InventoryError) in try SSHPlace(text) }
    let hosts = zip(texts, places).map { text, place in
      let isAlone = places.count { $0.host == place.host } == 1
      return HostEntry(
        name: isAlone ? place.host : "\(place.host)-\(place.port ?? SSHPlace.usualPort)",
        ssh: text, identities: identities)
    }
    if let problem = Self.repetition(in: hosts) { throw InventoryError(problem.text) }
    self.init(hosts: hosts)
  }

  /// The first host that another one before it already is, by name or by where its sshd is.
  static func repetition(in hosts: [HostEntry]) -> (place: Int, member: String, text: String)? {
    for (place, host) in hosts.enumerated() {
      for earlier in hosts[..<place] {
        if earlier.name == host.name {
          return (place, "name", "the duplicate name \(host.name)")
        }
        if let one = try? SSHPlace(earlier.ssh), let other = try? SSHPlace(host.ssh),
          one.host == other.host, one.port == other.port
        {
          return (place, "ssh", "\(host.ssh), which is also the SSH destination of \(earlier.name)")
        }
      }
    }
    return nil
  }
}

/// What is wrong with hosts that were named.
package struct InventoryError: Error, Hashable, Sendable, CustomStringConvertible {
  /// For people.
  package let description: String

  init(_ description: String) {
    self.description = description
  }
}

/// The parts of `user@name:port`.
struct SSHPlace: Hashable {
  static let usualPort = 22

  let host: String
  let port: Int?

  init(_ text: String) throws(InventoryError) {
    let (host, port) = Self.parts(of: text.cut(atLast: "@")?.after ?? text)
    let hasSpaceOrQuote = text.unicodeScalars.contains { scalar in
      scalar.properties.isWhitespace || (!scalar.isASCII && scalar.properties.isQuotationMark)
    }
    guard !host.isEmpty, !text.hasBytePrefix("@"), !hasSpaceOrQuote,
      !host.hasBytePrefix("-"), port.map({ (1...65_535).contains($0) }) ?? true
    else {
      throw InventoryError(
        "'\(text)' is not an SSH destination: use user@name:port or just the name; the port is 1 "
          + "to 65535")
    }
    self.host = host
    self.port = port == Self.usualPort ? nil : port
  }

  /// Host and port; 0 for a port that is no number. Brackets are around IPv6 addresses.
  private static func parts(of place: String) -> (host: String, port: Int?) {
    if let inner = place.removingBytePrefix("[")?.cut(atFirst: "]") {
      return (inner.before, inner.after.isEmpty ? nil : Int(inner.after.dropFirst()) ?? 0)
    }
    let fields = place.fields(separatedBy: ":", omittingEmpty: false)
    guard fields.count == 2 else { return (place, nil) }
    return (fields[0], Int(fields[1]) ?? 0)
  }
}
