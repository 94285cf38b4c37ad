package import Coverage
import Harness

/// Finds situations in the logs of RabbitMQ nodes: events of Raft, and kinds of log line.
///
/// A kind of line is `log:` and its template: the first words of the message without numbers,
/// names, process IDs, addresses and Erlang terms. It counts once per run.
package struct RabbitMQLogSituations: Sendable {
  private static let maximumTemplates = 200
  private static let maximumWords = 10
  private static let maximumMessageBytes = 400

  /// Ra logs snapshots at debug level only.
  private static let phrases: [(text: String, situation: SituationName)] = [
    (": granting vote for ", .election),
    (": candidate -> leader in term", .electionWon),
    (": leader -> follower in term", .leaderStepDown),
    (": follower did not have entry at ", .logMismatch),
    (": term mismatch - follower had entry at ", .logTruncation),
    (" written at index ", .snapshotTaken),
    (": receive_snapshot -> follower in term", .snapshotInstalled),
    ("memory resource limit alarm set", .memoryAlarm),
  ]
  /// Below the level `warning`, other lines are about boots and connections.
  private static let topics = [
    "queue '", "Queue '", "Mirrored queue '", "Classic queue '", "node ", "Autoheal",
    "RabbitMQ metadata store",
  ]
  private static let routineLevels = ["debug", "info", "notice"]

  package private(set) var situations = Situations()
  private var templateCount = 0

  package init() {}

  /// Reads the log of one node.
  package mutating func read(_ log: [UInt8]) {
    var previousHeader: ArraySlice<UInt8> = []
    for text in log.split(separator: UInt8(ascii: "\n")) {
      guard let line = LogEntryLine(text) else { continue }
      // Every line of a multi-line entry repeats its time, level and process.
      let isContinuation = line.header == previousHeader
      previousHeader = line.header
      let message = line.message.drop { $0 == UInt8(ascii: " ") }.prefix(Self.maximumMessageBytes)
      guard !isContinuation || message.starts(with: "exception ".utf8) else { continue }
      for phrase in Self.phrases where Self.contains(phrase.text, in: message) {
        situations.record(phrase.situation)
      }
      let isRoutine = Self.routineLevels.contains { line.level.elementsEqual($0.utf8) }
      if !isRoutine || Self.topics.contains(where: { message.starts(with: $0.utf8) }) {
        record(template: Self.template(of: message))
      }
    }
  }

  private mutating func record(template: String) {
    let name = SituationName("log:\(template)")
    guard !template.isEmpty, templateCount < Self.maximumTemplates, situations[name] == 0 else {
      return
    }
    templateCount += 1
    situations.record(name)
  }

  private static func contains(_ text: String, in message: ArraySlice<UInt8>) -> Bool {
    let first = text.utf8.first
    return message.indices.contains {
      message[$0] == first && message[$0...].starts(with: text.utf8)
    }
  }

  /// The first words that consist of letters, outside quotes and brackets.
  private static func template(of message: ArraySlice<UInt8>) -> String {
    var text: [UInt8] = []
    var quote: UInt8?
    var depth = 0
    for byte in message {
      if let open = quote {
        if byte == open { quote = nil }
      } else if "'\"`".utf8.contains(byte), !(text.last.map { isLetter($0) } ?? false) {
        quote = byte
      } else if "{[(<".utf8.contains(byte) {
        if depth == 0 { text.append(UInt8(ascii: " ")) }
        depth += 1
      } else if depth > 0 {
        if "}])>".utf8.contains(byte) { depth -= 1 }
      } else {
        text.append(byte)
      }
    }
    var words: [String] = []
    for var word in text.split(separator: UInt8(ascii: " ")) where words.count < maximumWords {
      while let last = word.last, ".,:;".utf8.contains(last) { word.removeLast() }
      guard !word.isEmpty, word.allSatisfy({ isLetter($0) || "_'".utf8.contains($0) }) else {
        continue
      }
      words.append(String(decoding: word, as: UTF8.self))
    }
    return words.joined(separator: " ")
  }

  private static func isLetter(_ byte: UInt8) -> Bool {
    (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte | 0x20)
  }
}

/// `2026-12-01 13:27:18.123456+00:00 [error] <0.1.0> message`
private struct LogEntryLine {
  let header: ArraySlice<UInt8>
  let level: ArraySlice<UInt8>
  let message: ArraySlice<UInt8>

  init?(_ text: ArraySlice<UInt8>) {
    let fields = text.split(
      separator: UInt8(ascii: " "), maxSplits: 4, omittingEmptySubsequences: false)
    guard fields.count == 5, fields[2].first == UInt8(ascii: "["),
      fields[3].first == UInt8(ascii: "<")
    else { return nil }
    header = text.dropLast(fields[4].count)
    level = fields[2].dropFirst().dropLast()
    message = fields[4]
  }
}
