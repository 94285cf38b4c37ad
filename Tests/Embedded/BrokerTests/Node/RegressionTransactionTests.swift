import AMQP
import Broker
import Environment
import Testing

/// `tx.commit` tells whether the queues took the messages.
@Suite struct RegressionTransactionTests {
  /// What a client sends, step by step, to commit transient messages to `q`. Nothing of it waits
  /// for the disk.
  private func transaction(of count: Int) throws -> [[UInt8]] {
    let greeting = ClientGreeting(
      clientProperties: [:], mechanism: "PLAIN", response: "\0guest\0guest")
    let opening: [(UInt16, Method)] = [
      (0, .connection(.startOk(greeting))), (0, .connection(.tuneOk(ConnectionLimits()))),
      (0, .connection(.open(virtualHost: "/"))), (1, .channel(.open)), (1, .tx(.select)),
    ]
    var steps = [ProtocolHeader.bytes]
    var writer = WireWriter()
    for (channel, method) in opening {
      try writer.method(method, channel: channel, frameMax: 4_096)
      steps.append(writer.take())
    }
    let body: [UInt8] = [1]
    for _ in 0..<count {
      try writer.content(
        .basic(.publish(exchange: "", routingKey: "q", mandatory: false)),
        properties: BasicProperties(), body: body, channel: 1, frameMax: 4_096)
    }
    try writer.method(.tx(.commit), channel: 1, frameMax: 4_096)
    return steps + [writer.take()]
  }

  @Test(arguments: [1, 3])
  func `a commit fails if a queue rejected one of its messages`(count: Int) throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("q", arguments: ["x-max-length": 1, "x-overflow": "reject-publish"], by: guest)
    var node = try #require(cluster.seats[0].node)
    let link = ClientLink(99)
    var actions: [NodeAction] = []
    node.receive(.clientConnected(link), at: cluster.now, into: &actions)
    for bytes in try transaction(of: count) {
      node.receive(.clientSent(link, bytes), at: cluster.now, into: &actions)
    }
    var decoder = FrameDecoder(frameMax: 4_096)
    for case .sendToClient(_, let bytes) in actions { decoder.append(Array(bytes)) }
    var last: Frame?
    while let frame = try decoder.next() { last = frame }
    if count == 1 {
      #expect(last == .method(channel: 1, .tx(.commitOk)))
    } else if case .method(_, .channel(.close(let notice)))? = last {
      #expect(notice.replyCode == 406)
    } else {
      Issue.record("the channel stays open")
    }
  }
}
