import AMQP
import Testing

@testable import Broker

@Suite struct AutoDeleteExchangeTests {
  @Test func `an exchange is deleted by its last unbind, also after a restart`() throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    for name in ["a", "b"] { cluster.declare(name, by: guest) }
    let declaration = ExchangeDeclaration(exchange: "x", durable: true, autoDelete: true)
    cluster.declareExchange(declaration, binding: ["a", "b"], by: guest)
    try cluster.restart(0)
    let other = cluster.addGuest(at: 0)
    let lookup = ChannelOperation.declareExchange(ExchangeDeclaration(exchange: "x", passive: true))
    var codes: [UInt16?] = []
    for name in ["a", "b"] {
      _ = cluster.perform(
        other, .unbind(QueueBinding(queue: name, exchange: "x", routingKey: name)))
      codes.append(cluster.replyCode(of: lookup, by: other))
    }
    #expect(codes == [nil, 404])
  }

  /// Earlier releases stored declarations without a version.
  @Test(arguments: [false, true])
  func `deletion cascades, except in logs of earlier releases`(isVersioned: Bool) {
    var commands: [CatalogueCommand] = []
    for name in ["x", "y", "z"] {
      let declaration = ExchangeDeclaration(exchange: name, autoDelete: true)
      commands.append(.declareExchange(isVersioned ? declaration.versioned : declaration))
    }
    let last = ExchangeBinding(destination: "z", source: "y", routingKey: "")
    commands.append(.bindExchange(ExchangeBinding(destination: "y", source: "x", routingKey: "")))
    commands.append(.bindExchange(last))
    commands.append(.unbindExchange(last))
    // An exchange that never had a binding stays.
    commands.append(.unbindExchange(ExchangeBinding(destination: "x", source: "z", routingKey: "")))
    var catalogue = Catalogue()
    for (index, command) in commands.enumerated() {
      _ = catalogue.apply(CatalogueEntry(id: UInt64(index + 1), oldestPending: 1, command: command))
    }
    let names: [String] = catalogue.exchanges.map(\.name)
    let expected: [String] = isVersioned ? ["z"] : ["x", "y", "z"]
    #expect(names == expected)
  }
}
