import Glibc
import HistoryFormats
import Operations
import TestNeeds
import Testing

@testable import Store

/// History files as editors, shells and other tools leave them.
@Suite struct HistoryEncodingTests {
  private static let edn =
    "{:process 0 :type :invoke :f :enqueue :value \"é\"}\r\n"
    + "{:process 0 :type :ok :f :enqueue :value \"é\"}\r\n"

  private static func header(system: String) -> String {
    "{\"stoat\":\"history\",\"version\":2,\"name\":\"h\",\"seed\":\"0000000000000001\","
      + "\"system\":\"\(system)\",\"origin\":0,\"nodes\":[],\"queues\":[],\"clients\":[]}"
  }

  private static func utf16(_ text: String, isBigEndian: Bool) -> [UInt8] {
    text.utf16.flatMap { unit -> [UInt8] in
      let (high, low) = (UInt8(unit >> 8), UInt8(unit & 0xFF))
      return isBigEndian ? [high, low] : [low, high]
    }
  }

  private func history(_ bytes: [UInt8]) throws -> History {
    let scratch = try Scratch()
    let path = scratch.file("history")
    try SmallFile.replace(path, with: bytes)
    return try withExtendedLifetime(scratch) { try HistoryFile.open(path).readAll().history }
  }

  @Test(.needs(.time), arguments: ["", "\u{FEFF}"], [false, true])
  func utf16IsRead(mark: String, isBigEndian: Bool) throws {
    for text in [Self.edn, Self.header(system: "none") + "\r\n"] {
      let expected = try history(Array((mark + text).utf8))
      let found = try history(Self.utf16(mark + text, isBigEndian: isBigEndian))
      #expect(found == expected)
    }
  }

  @Test(
    .needs(.time),
    arguments: [
      ("", "is empty"), (" \r\n\t\n", "is empty"), ("\u{FEFF}\n", "is empty"),
      ("[{\"stoat\":\"history\"},{\"at\":0}]", "JSON Lines"),
      ("[\n  {\n    \"at\": 0,\n    \"event\": \"phase\"\n  }\n]", "JSON Lines"),
      ("{\n  \"stoat\": \"history\"\n}\n", "JSON Lines"),
      ("[{\"type\":\"invoke\"}]", "it has no \"process\""),
    ])
  func refusalsSayWhatIsWrong(text: String, advice: String) {
    let error = #expect(throws: StoreError.self) { try history(Array(text.utf8)) }
    #expect(error?.description.contains(advice) == true, "\(String(describing: error))")
  }

  @Test func anEDNVectorMayHaveStringKeys() throws {
    let text = "[{\"event\" \"x\" :process 0 :type :invoke :f :enqueue :value 1}]"
    let found = try history(Array(text.utf8))
    #expect(found.header.clients.count == 1)
  }

  @Test(
    .needs(.time),
    arguments: [
      (" Jepsen  NO-TIMES ", "jepsen no-times"), ("RabbitMQ\\t4.1.0-RC1", "rabbitmq 4.1.0-RC1"),
      ("Other  Broker", "Other  Broker"),
    ])
  func knownSystemLabelsAreNormalized(written: String, system: String) throws {
    let found = try history(Array(Self.header(system: written).utf8))
    #expect(found.header.system == system)
  }

  @Test(arguments: [(8, true), (7, false)])
  func pipesAreCopiedUpToALimit(limit: Int, fits: Bool) throws {
    var ends: [Int32] = [0, 0]
    let status = pipe(&ends)
    try #require(status == 0)
    // A process that another test starts must not keep the pipe open.
    _ = fcntl(ends[1], F_SETFD, FD_CLOEXEC)
    let path = "/proc/self/fd/\(ends[0])"
    defer { close(ends[0]) }
    let written = write(ends[1], "12345678", 8)
    close(ends[1])
    try #require(written == 8 && StreamSpool.isStream(path))
    let length = try? StreamSpool.copy(path, limit: limit).length
    let expected: Int? = fits ? 8 : nil
    #expect(length == expected)
  }

  @Test func aNamedPipeWithoutAWriterIsRefused() throws {
    let scratch = try Scratch()
    let path = scratch.file("pipe")
    try #require(mkfifo(path, 0o600) == 0)
    let error = #expect(throws: StoreError.self) {
      try StreamSpool.copy(scratch.file("pipe"), limit: 8, writerTimeout: 1)
    }
    #expect(error?.description.contains("for writing") == true)
  }
}
