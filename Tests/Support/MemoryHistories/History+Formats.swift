package import HistoryFormats
package import Operations

extension History {
  /// The whole history in the bytes of a binary file, and how the reading ended.
  package static func decode(
    _ bytes: [UInt8]
  ) throws -> (history: History, ending: HistoryEnding) {
    var decoder = try HistoryDecoder(HistoryBytes(bytes))
    var events: [TimedEvent] = []
    let ending = try decoder.forEachBatch { batch in
      events += batch.events
    }
    return (History(header: decoder.header, events: events), ending)
  }

  /// The whole history in the bytes of a JSONL file.
  package static func decode(lines bytes: [UInt8]) throws -> History {
    var reader = HistoryLineReader()
    var events: [TimedEvent] = []
    let append = { (batch: inout EventBatch) in
      events += batch.events
    }
    try reader.receive(bytes[...], append)
    let ending = try reader.finish(append)
    if let problem = ending.problem {
      throw HistoryError.line(reader.lines + 1, problem: problem)
    }
    guard let header = reader.header else { throw HistoryError.noHeader }
    return History(header: header, events: events)
  }

  /// The Jepsen history of one queue; see `JepsenExport`.
  package func jepsen(of queue: QueueID) throws(JepsenError) -> JepsenHistory {
    var export = JepsenExport(queue: queue, of: header)
    for event in events { export.observe(event) }
    return try export.finish()
  }
}
