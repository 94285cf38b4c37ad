package import Environment

/// The outages of some publishers, joined where the confirm between them was for a message that
/// nobody received.
///
/// Of the outages between received messages only the longest is kept.
package struct KeptSpans: Sendable {
  private struct Entry: Sendable {
    var outage: Outage
    /// The message whose confirm ended it, or -1.
    var message: Int32

    func isMissing(_ messages: [MessageRecord]) -> Bool {
      message >= 0 && !messages[Int(message)].flags.contains(.received)
    }
  }

  private static let minCapacity = 1_024

  private var entries: [Entry] = []
  private var capacity = minCapacity
  /// The longest of the outages that are no longer kept.
  private var longest: Outage?
  /// The confirms after the load that ended no outage.
  private var lateConfirms: [Entry] = []
  /// Until when attempts went on after the last outage; nil if they did not.
  var end: Instant?
  /// The longest time between two outages that are joined; nil for any.
  var maxGap: Duration?

  mutating func add(_ outage: Outage, endedBy message: Int32, _ messages: [MessageRecord]) {
    entries.append(Entry(outage: outage, message: message))
    guard entries.count >= capacity else { return }
    var kept: [Entry] = []
    var followsMissing = false
    for entry in entries {
      let isMissing = entry.isMissing(messages)
      if isMissing || followsMissing {
        kept.append(entry)
      } else {
        longest = Self.longer(longest, entry.outage)
      }
      followsMissing = isMissing
    }
    entries = kept
    capacity = max(Self.minCapacity, 2 * kept.count)
  }

  mutating func addLateConfirm(of message: Int32, at now: Instant) {
    lateConfirms.append(Entry(outage: Outage(from: now, to: now), message: message))
  }

  /// The last confirm of a message that nobody received.
  package func lastMissing(_ messages: [MessageRecord]) -> Instant? {
    entries.last { $0.isMissing(messages) }?.outage.to
  }

  /// The longest outage, ignoring the confirms of messages that nobody received.
  package func longestJoined(_ messages: [MessageRecord]) -> Outage? {
    var longest = longest
    var from: Instant?
    for (place, entry) in entries.enumerated() {
      var outage = Outage(from: from ?? entry.outage.from, to: entry.outage.to)
      let isMissing = entry.isMissing(messages)
      let next = place + 1 < entries.count ? entries[place + 1].outage.from : nil
      if isMissing, next == nil {
        outage.to = lateConfirms.first { !$0.isMissing(messages) }?.outage.to ?? end ?? outage.to
      }
      if isMissing, let next, maxGap.map({ next <= outage.to + $0 }) ?? true {
        from = outage.from
      } else {
        from = nil
        longest = Self.longer(longest, outage)
      }
    }
    return longest
  }

  private static func longer(_ known: Outage?, _ outage: Outage) -> Outage {
    guard let known, known.length >= outage.length else { return outage }
    return known
  }
}
