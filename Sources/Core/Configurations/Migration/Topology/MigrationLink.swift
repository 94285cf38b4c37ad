package import CanonicalJSON
import Environment

/// A shovel or a federation upstream of an export, without its URIs.
package struct MigrationLink: Sendable {
  /// The components of RabbitMQ's runtime parameters.
  package enum Kind: String, Sendable {
    case shovel
    case upstream = "federation-upstream"
    case upstreamSet = "federation-upstream-set"
  }

  /// Where a shovel takes or puts its messages.
  package struct End: Sendable {
    /// Nil if it is in another cluster.
    package var vhost: String?
    /// That of its URI, in whichever cluster.
    package let namedVhost: String
    package let queue: String?
    package let exchange: String?
    package let key: String?
    /// What stands between `//` and the path, without the user; empty for the local node.
    fileprivate let host: String
  }

  package let kind: Kind
  package let vhost: String
  package let name: String
  /// Nil unless it is a shovel.
  package private(set) var source: End?
  package private(set) var destination: End?
  /// A shovel's `ack-mode`.
  package let ackMode: String
  /// The names of the upstreams in a set, as its value lists them.
  package private(set) var members = JSONValue.array([])

  /// Whether either end of a shovel between two hosts could be this cluster.
  package private(set) var isAmbiguous = false

  /// Whether an end that Stoat takes to be in this cluster is addressed by a host name.
  package var namesOwnHost: Bool {
    [source, destination].contains { $0?.vhost != nil && $0?.host.isEmpty == false }
  }

  static func all(in file: DefinitionsFile) -> [MigrationLink] {
    let queues = Set(file.entries("queues").map(\.id))
    let exchanges = Set(file.entries("exchanges").map(\.id))
    return file.entries("parameters").compactMap { item in
      guard let kind = item["component"]?.string.flatMap(Kind.init(rawValue:)) else { return nil }
      var link = MigrationLink(
        kind: kind, vhost: item.vhost, name: item.id.name,
        ackMode: item["value"]?["ack-mode"]?.string ?? "on-confirm")
      if kind == .shovel { link.locateEnds(of: item, queues: queues, exchanges: exchanges) }
      if kind == .upstreamSet, case .array(let members)? = item["value"]?.value {
        link.members = .array(members.compactMap { $0["upstream"] }.map { ["upstream": $0] })
      }
      return link
    }
  }

  /// A URI without a host is local. One with a host counts as local if the export has its queue or
  /// exchange, unless the other end has no host.
  private mutating func locateEnds(
    of shovel: DefinitionsFile.Item, queues: Set<RouteGraph.Name>, exchanges: Set<RouteGraph.Name>
  ) {
    var ends = ["src", "dest"].map { Self.end($0, of: shovel) }
    let isKnown = ends.map { end in
      let name = RouteGraph.Name(vhost: end.namedVhost, name: end.queue ?? end.exchange ?? "")
      return (end.queue == nil ? exchanges : queues).contains(name)
    }
    for index in ends.indices where !ends[index].host.isEmpty {
      if !isKnown[index] || ends[1 - index].host.isEmpty { ends[index].vhost = nil }
    }
    isAmbiguous = ends.allSatisfy { $0.vhost != nil } && ends[0].host != ends[1].host
    (source, destination) = (ends[0], ends[1])
  }

  private static func end(_ side: String, of shovel: DefinitionsFile.Item) -> End {
    let value = shovel["value"]
    let uris = value?["\(side)-uri"]
    var first = uris?.value
    if case .array(let all)? = first { first = all.first }
    var host = "unknown"
    if case .string(let uri)? = first, let rest = uri.cut(atFirst: ":")?.after.dropFirst(2) {
      let authority = String(rest.prefix { $0 != "/" && $0 != "?" })
      host = authority.cut(atLast: "@")?.after ?? authority
    }
    if ["localhost", "localhost:5672", "127.0.0.1", "127.0.0.1:5672"].contains(host) { host = "" }
    let (exchange, key) = (
      value?["\(side)-exchange"]?.string, value?["\(side)-exchange-key"]?.string
    )
    let queue = value?["\(side)-queue"]?.string ?? value?["\(side)-address"]?.string?.lastPathName
    let vhost = uris.flatMap(QueueLinks.vhost(inURI:)) ?? "/"
    return End(
      vhost: vhost, namedVhost: vhost, queue: queue ?? (exchange == "" ? key : nil),
      exchange: exchange, key: key, host: host)
  }
}
