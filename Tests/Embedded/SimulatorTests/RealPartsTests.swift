import AMQP
import Broker
import Environment
import Harness
import Operations
import Testing

@testable import Simulator

/// What is simulated is what lies around the broker, not the broker.
@Suite struct RealPartsTests {
  /// What a client has heard.
  private final class Ear {
    var bytes: [UInt8] = []
    var isClosed = false
  }

  private func system(on executor: VirtualExecutor) -> SimulatedSystem {
    SimulatedSystem(SimulationSettings(SimulationSamples.plan()), on: executor)
  }

  /// What a node answers to the first bytes of a connection, and whether it ends it.
  private func answer(to bytes: [UInt8]) throws -> (bytes: [UInt8], isClosed: Bool) {
    let executor = VirtualExecutor()
    let system = system(on: executor)
    return try executor.run {
      try await system.start()
      let ear = Ear()
      let connection = SimulatedConnection(node: NodeID(1)) { news in
        switch news {
        case .bytes(let bytes): ear.bytes += bytes
        case .ended: ear.isClosed = true
        case .connected, .refused: break
        }
      }
      system.cluster.connect(connection)
      system.cluster.send(bytes, from: connection)
      try await executor.sleep(until: executor.now + .seconds(1))
      return (ear.bytes, ear.isClosed)
    }
  }

  @Test func framesOfAMQPCrossTheLinks() throws {
    let (bytes, isClosed) = try answer(to: ProtocolHeader.bytes)
    #expect(!isClosed)
    var decoder = FrameDecoder(frameMax: Frame.minimumSize)
    decoder.append(bytes)
    guard case .method(channel: 0, .connection(.start))? = try decoder.next() else {
      Issue.record("the node begins with something else than connection.start: \(bytes)")
      return
    }
    // Who speaks something else is told the protocol, and that is all.
    let refusal = try answer(to: Array("GET / HTTP/1.1\r\n\r\n".utf8))
    #expect(refusal.bytes == ProtocolHeader.bytes && refusal.isClosed)
  }

  /// A bit that turned in a journal is noticed by the code that reads it, so that is what a node
  /// starts from.
  @Test(arguments: [false, true]) func nodesStartFromTheirJournals(isDamaged: Bool) throws {
    let executor = VirtualExecutor()
    let system = system(on: executor)
    let (serves, violations) = try executor.run {
      try await system.start()
      try await executor.sleep(until: executor.now + .seconds(2))
      let (cluster, node) = (system.cluster, NodeID(2))
      cluster.kill(node)
      if isDamaged { cluster.host(node).disk.damage() }
      cluster.launch(node)
      try await executor.sleep(until: executor.now + .seconds(5))
      return (cluster.host(node).serves, cluster.violations.map(\.description))
    }
    #expect(serves == !isDamaged)
    #expect(violations.contains { $0.contains("cannot read its journal") } == isDamaged)
  }
}

extension SimulatedDisk {
  /// Turns a bit of the first record that was synced.
  fileprivate mutating func damage() {
    let place = FilePlace(file: synced[0].number, offset: 70)
    let byte = read(1, at: place)
    write(byte.map { $0 ^ 1 }, at: place)
    finishSync(beginSync(), of: place.file)
  }
}
