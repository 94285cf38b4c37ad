import AMQP

extension WireWriter {
  mutating func partition(_ message: PartitionMessage) {
    switch message {
    case .status(let status):
      octet(0)
      octet(status.rawValue)
    case .healRequest: octet(1)
    case .healQuery(let round):
      octet(2)
      longLong(round)
    case .healReport(let round, let report):
      octet(3)
      longLong(round)
      long(report.node)
      long(report.clients)
      list(report.reachable) { $0.long($1) }
      list(report.partitioned) { $0.long($1) }
    case .healRestart: octet(4)
    }
  }
}

extension WireReader {
  mutating func partition() throws(WireError) -> PartitionMessage {
    switch try octet() {
    case 0:
      let code = try octet()
      guard let status = PartitionMessage.Status(rawValue: code) else {
        throw .unknownFieldType(code)
      }
      return .status(status)
    case 1: return .healRequest
    case 2: return .healQuery(round: try longLong())
    case 3:
      let round = try longLong()
      let report = try AutohealReport(
        node: long(), clients: long(), reachable: longs(), partitioned: longs())
      return .healReport(round: round, report)
    case 4: return .healRestart
    case let kind: throw .unknownFieldType(kind)
    }
  }
}
