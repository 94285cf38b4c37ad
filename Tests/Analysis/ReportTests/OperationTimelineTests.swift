import CZlib
import CanonicalJSON
import Environment
import Foundation
import Harness
import Judging
import Operations
import TestNeeds
import Testing

@testable import Report
@testable import Scans

/// The operations in a page are those of the history.
struct OperationTimelineTests {
  /// What the script of a page finds in it.
  private struct Page {
    var names: [String] = []
    var clients: [[OperationTrace.Operation]] = []

    init(_ html: String) throws {
      let body = try #require(html.split(separator: "<!DOCTYPE html>\n").first)
      let document = try ParsedXML(String(body))
      let data = document.all("div").filter { $0.attributes["hidden"] != nil }.map(\.text)
      let value = try JSONValue(parsing: data[0])
      let facts = JSONReader(value, path: "facts")
      let packed = try #require(Data(base64Encoded: data[1]))
      var table = Table(bytes: try Self.unpack(Array(packed)))
      for client in try facts.array("clients") {
        names.append(try client.string("name"))
        clients.append(table.client(Int(try client.integer("count") as Int64)))
      }
      #expect(table.bytes.isEmpty, "the table has nothing else")
    }

    private static func unpack(_ packed: [UInt8]) throws -> [UInt8] {
      var bytes = [UInt8](repeating: 0, count: 1 << 24)
      var length = uLong(bytes.count)
      try #require(uncompress(&bytes, &length, packed, uLong(packed.count)) == Z_OK)
      return Array(bytes[..<Int(length)])
    }
  }

  private struct Table {
    var bytes: ArraySlice<UInt8>

    init(bytes: [UInt8]) { self.bytes = bytes[...] }

    private mutating func number() -> Int64 {
      var (value, shift) = (0 as Int64, 0 as Int64)
      while let byte = bytes.popFirst() {
        value |= Int64(byte & 0x7F) << shift
        if byte < 0x80 { break }
        shift += 7
      }
      return value
    }

    mutating func client(_ count: Int) -> [OperationTrace.Operation] {
      var time: Int64 = 0
      let begins = (0..<count).map { _ in
        time += number()
        return time
      }
      let ends = begins.map { $0 + number() }
      let fates = (0..<count).map { _ in OperationTrace.Fate(rawValue: bytes.removeFirst()) }
      let sources = (0..<count).map { _ in number() }
      var last: Int64 = 0
      return (0..<count).map { place in
        var message: MessageID?
        if sources[place] > 0 {
          let step = number()
          last += step % 2 == 0 ? step / 2 : -(step + 1) / 2
          message = MessageID(
            client: ClientID(UInt32(sources[place] - 1)), sequence: UInt32(last))
        }
        return OperationTrace.Operation(
          from: .zero + .microseconds(begins[place]), to: .zero + .microseconds(ends[place]),
          fate: fates[place] ?? .empty, message: message)
      }
    }
  }

  /// Every operation of a run of some thousands, against the events themselves.
  @Test(.needs(.time)) func thePageHasTheOperationsOfTheHistory() throws {
    let history = SyntheticRun(publishes: 3_000).history
    let result = SyntheticRun.judge(history).result
    var traces = RunTraces(
      of: result.run, queues: history.header.queues, clients: history.header.clients)
    for event in history.events { traces.observe(event) }
    let page = try Page(RunReport(result, traces: traces).html)
    var begun: [OperationID: (client: ClientID, at: Instant, action: Action)] = [:]
    var found = 0
    let ids = history.header.clients.map(\.id)
    for event in history.events {
      switch event.event {
      case .invoked(let invocation):
        begun[invocation.operation] = (invocation.client, event.at, invocation.action)
      case .completed(let operation, let outcome):
        guard let start = begun[operation], case .publish(let message) = start.action else {
          continue
        }
        let row = page.clients[try #require(ids.firstIndex(of: start.client))]
        let shown = try #require(row.first { $0.message == message })
        #expect(shown.from.nanoseconds == start.at.nanoseconds / 1_000 * 1_000)
        let lengths = [shown.to - shown.from, event.at - start.at].map(\.nanoseconds)
        #expect(abs(lengths[0] - lengths[1]) < 2_000)
        #expect((shown.fate == .kept || shown.fate == .missing) == outcome.isConfirmed)
        found += 1
      default: break
      }
    }
    #expect(found > 100, "\(found) publishes")
  }
}
