import AMQP

/// What a node writes down first of all.
struct NodeIdentity: Hashable, Sendable {
  /// The member that its disk stands for in all groups. It is drawn anew when the disk has lost
  /// something, and was never used before: nobody counts on what the old one promised.
  var replica: UInt64
  /// The names of the cluster's nodes.
  var cluster: [String]

  var bytes: [UInt8] {
    var writer = WireWriter()
    writer.longLong(replica)
    writer.list(cluster) { $0.text($1) }
    return writer.take()
  }
}

extension NodeIdentity {
  init?(_ bytes: [UInt8]) {
    var reader = WireReader(bytes)
    guard let replica = try? reader.longLong(),
      let cluster = try? reader.list({ (reader) throws(WireError) in try reader.text() })
    else { return nil }
    self.init(replica: replica, cluster: cluster)
  }
}
