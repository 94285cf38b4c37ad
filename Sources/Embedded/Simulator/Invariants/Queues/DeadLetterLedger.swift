import Broker

/// Follows at-least-once dead letters from their queue to their target. One that is released too
/// early is found without a crash at the right moment.
struct DeadLetterLedger {
  private struct Letter: Hashable {
    var group: UInt32
    var number: UInt64
  }

  /// Dead-lettering changes the headers, so a message is recognised by the end of its body.
  private static let tailLength = 24

  /// Every replica forwards a letter, and again after a restart, so entries are never removed.
  private var hasArrived: [Letter: Bool] = [:]
  private var awaited: [ArraySlice<UInt8>: [Letter]] = [:]

  mutating func check(_ command: QuorumCommand, effects: [QueueEffect], in group: UInt32)
    throws(Breach)
  {
    if case .enqueue(_, _, let payload, _) = command { receive(payload, in: group) }
    if case .deadLettersConfirmed(let numbers) = command {
      let early = numbers.prefix(hasArrived.count).first {
        hasArrived[Letter(group: group, number: $0)] == false
      }
      if let early {
        throw Breach(.deadLetterHandover, "released dead letter \(early), which no queue has")
      }
    }
    for case .forward(let delivery) in effects {
      let letter = Letter(group: group, number: delivery.number)
      guard hasArrived[letter] == nil else { continue }
      hasArrived[letter] = false
      awaited[delivery.message.payload.suffix(Self.tailLength), default: []].append(letter)
    }
  }

  mutating func receive(_ payload: [UInt8], in group: UInt32) {
    let tail = payload.suffix(Self.tailLength)
    guard let letters = awaited[tail] else { return }
    for letter in letters where letter.group != group { hasArrived[letter] = true }
    let own = letters.filter { $0.group == group }
    awaited[tail] = own.isEmpty ? nil : own
  }
}
