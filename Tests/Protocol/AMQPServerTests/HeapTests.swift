import AMQP
import AMQPServer
import Environment
import Foundation
import TestNeeds
import Testing

/// What clients cost in memory as the kernel counts it, in a process of their own.
@Suite(
  .enabled(
    if: ProcessInfo.processInfo.environment["STOAT_SANITIZED"] == nil,
    "a sanitizer keeps memory of its own"))
struct HeapTests {
  /// The bytes of the process that are in no file, in memory or swapped out; what is freed may stay
  /// among them. A kernel that is short of memory takes away what files have.
  private static func resident() throws -> Int {
    let text = try String(contentsOfFile: "/proc/self/status", encoding: .utf8)
    let kilobytes = text.split(separator: "\n").compactMap { line -> Int? in
      guard line.hasPrefix("RssAnon:") || line.hasPrefix("VmSwap:") else { return nil }
      return line.split(whereSeparator: \.isWhitespace).dropFirst().first.flatMap { Int($0) }
    }
    try #require(kilobytes.count == 2)
    return kilobytes.reduce(0, +) * 1_024
  }

  /// A client that sends the same frames for as long as it is read, to a broker that says nothing;
  /// gives back how large the process is then.
  private static func flood(_ frames: [UInt8], first: [UInt8] = [], isTaking: Bool) throws -> Int {
    var configuration = ServerConfiguration()
    configuration.maximumWaitingBytes = 1 << 20
    configuration.maximumOutgoingBytes = 1 << 20
    configuration.maximumUnfinishedBytes = 1 << 20
    configuration.maximumUnconfirmed = 1 << 14
    var server = try ServerBench.opened(configuration, frameMax: 131_072).server
    var actions: [ServerAction] = []
    server.receive(first, at: .zero, into: &actions)
    var isPaused = false
    var count = 0
    while !isPaused, !server.isClosed, count < 4 << 20 {
      actions = []
      server.receive(frames, at: .zero, into: &actions)
      count += frames.count
      var sent = 0
      for action in actions {
        if case .pauseReading = action { isPaused = true }
        if case .send(let bytes) = action, isTaking { sent += bytes.count }
      }
      actions = []
      server.sent(sent, at: .zero, into: &actions)
    }
    return try withExtendedLifetime(server) { try resident() }
  }

  private static func content(_ count: Int, frameMax: Int = 4096) throws -> [UInt8] {
    var writer = WireWriter()
    try writer.content(
      .basic(.publish(exchange: "", routingKey: "q", mandatory: false)), properties: .persistent,
      body: Array(repeating: 0, count: count), channel: 1, frameMax: frameMax)
    return writer.take()
  }

  @Test(.needs(.time, gate: .extended)) func floods() async {
    await #expect(processExitsWith: .success) {
      let question = try ServerBench.bytes([.queue(.declare(QueueDeclaration(queue: "q")))])
      let confirm = try ServerBench.bytes([.confirm(.select())])
      let voids = Array(repeating: FieldValue.void, count: 100_000)
      let table = Method.queue(
        .declare(QueueDeclaration(queue: "q", arguments: ["a": .array(voids)])))
      let frames = [
        try Self.content(0), try Self.content(10), try Self.content(100_000),
        try ServerBench.bytes([table]), try ServerBench.bytes([.basic(.qos(prefetchCount: 1))]),
        [3, 0, 1, 0, 0, 0, 0, 0xCE],
      ]
      let before = try Self.resident()
      for (index, frames) in frames.enumerated() {
        for first in [question, confirm, []] {
          let size = try Self.flood(frames, first: first, isTaking: !first.isEmpty) - before
          #expect(size < 6 << 20, "frames \(index) behind \(first.count) bytes")
        }
      }
    }
  }

  @Test func halfOpenConnections() async {
    await #expect(processExitsWith: .success) {
      let configuration = ServerConfiguration()
      let before = try Self.resident()
      var servers: [ServerConnection] = []
      for _ in 0..<1000 {
        var server = ServerConnection(configuration, at: .zero)
        var actions: [ServerAction] = []
        server.receive(ProtocolHeader.bytes, at: .zero, into: &actions)
        let start = [1, 0, 0, 0, 0, 0x0F, 0xF0] + Array(repeating: 0 as UInt8, count: 4000)
        server.receive(start, at: .zero, into: &actions)
        servers.append(server)
      }
      let each = (try Self.resident() - before) / servers.count
      #expect(each < 8192)
    }
  }
}
