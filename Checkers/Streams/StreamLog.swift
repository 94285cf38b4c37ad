import Environment
import Harness
import Operations

/// What was published to one stream, and what its readers found at each offset.
struct StreamLog: Sendable {
  struct Message: Sendable {
    enum State: UInt8 { case unused, indeterminate, confirmed, refused, returned, marker }

    var id = MessageID.foreign
    var publishedAt = Instant.zero
    /// The final reads that include it, one bit each.
    var finalReads: UInt32 = 0
    /// The lowest offset at which it was read, or -1.
    var offset: Int32 = -1
    /// At how many offsets it was read.
    var copies: Int32 = 0
    var session = SessionID(.max)
    /// Milliseconds from the publish to its confirm, rounded up.
    fileprivate var confirmedAfter: UInt32 = 0
    var state = State.unused

    var confirmedAt: Instant { publishedAt + .milliseconds(confirmedAfter) }
  }

  /// A read of a replica's whole log.
  struct FinalRead: Sendable {
    var node = NodeID(0)
    /// The first offset that retention had left.
    var first = 0
    /// When it reached an end marker; nil if it did not.
    var endedAt: Instant?
    /// When the latest marker that it read was published. It has read all that was confirmed then.
    var horizon = Instant.zero
  }

  /// Offsets that a reader passed over.
  struct Gap: Sendable {
    var offsets: Range<Int>
    var reader: SessionOpening
    var at: Instant
    /// An upper bound for the length of the log at that time.
    var length: Int
    /// Whether it begins a subscription or can span a segment, as a gap left by retention does.
    var fitsRetention: Bool
  }

  private struct Reader: Sendable {
    var next = 0
    /// The highest `next` so far. A subscription starts at or below it.
    var furthest = 0
    var hasAttached = false
    var isAtStart = true
    var finalRead: Int?
  }

  let queue: QueueID
  var messages: [Message] = []

  var powerLosses: [Instant] = []
  private(set) var pages = MessagePages()
  /// By offset: the place of the message last read there, or -1.
  private(set) var entries: [Int32] = []
  private(set) var finalReads: [FinalRead] = []
  private(set) var gaps: [Gap] = []
  private(set) var conflicts: ViolationLog
  private(set) var damage: ViolationLog
  private(set) var totals: LedgerTotals
  private(set) var reads = 0
  private(set) var rereads = 0
  private(set) var confirmedMarkers = 0
  private let retention: StreamRetention?
  private var readers: [Reader]
  private var allowance = PageAllowance(spare: 64)
  private var published = 0

  init(_ queue: QueueID, clients: Int, criteria: Criteria) {
    self.queue = queue
    readers = Array(repeating: Reader(), count: clients)
    conflicts = ViolationLog(limit: criteria.witnessLimit)
    damage = conflicts
    totals = LedgerTotals(queue: queue)
    retention = criteria.allowance(of: queue)?.retention
  }

  mutating func publish(_ message: MessageRecord, isMarker: Bool, at now: Instant)
    throws(CheckerFailure)
  {
    let id = message.message
    let place: Int
    if let known = pages.place(of: id) {
      place = known
    } else {
      place = try pages.enter(id, inPage: allowance.nextPage(authors: pages.authors))
      allowance.countPage()
      messages += repeatElement(Message(), count: MessagePages.pageSize)
    }

    allowance.countMessage()
    published += 1
    messages[place] = Message(id: id, publishedAt: now, state: isMarker ? .marker : .indeterminate)
    messages[place].session = SessionID(UInt32(bitPattern: message.session))
  }

  mutating func complete(_ place: Int, _ outcome: Outcome, at now: Instant) {
    guard messages[place].state != .marker else {
      return confirmedMarkers += outcome.isConfirmed ? 1 : 0
    }
    switch outcome {
    case .ok:
      let nanoseconds = now.nanoseconds - messages[place].publishedAt.nanoseconds
      messages[place].confirmedAfter = UInt32(clamping: (nanoseconds + 999_999) / 1_000_000)
      messages[place].state = .confirmed
    case .fail(let failure): messages[place].state = failure == .returned ? .returned : .refused
    case .info: break
    }
  }

  mutating func attach(_ client: ClientID, isDraining: Bool) {
    var reader = readers[Int(client.rawValue)]
    if isDraining, !reader.hasAttached, finalReads.count < UInt32.bitWidth {
      reader.finalRead = finalReads.count
      finalReads.append(FinalRead())
    }
    (reader.next, reader.hasAttached, reader.isAtStart) = (reader.furthest, true, true)
    readers[Int(client.rawValue)] = reader
  }

  mutating func read(_ receipt: Receipt, by session: SessionOpening, at now: Instant)
    throws(CheckerFailure)
  {
    reads += 1
    guard let offset = receipt.offset, offset < min(Int(Int32.max), published * 16 + 1 << 20) else {
      throw CheckerFailure("a stream delivered \(receipt.message) without a plausible offset")
    }
    let finalRead = advance(session, to: offset, at: now)
    guard let place = pages.place(of: receipt.message), messages[place].state != .unused else {
      totals.neverInvoked += 1
      return noteDamage(receipt.message, "was never published to this stream", offset, at: now)
    }
    if !receipt.defects.isEmpty {
      totals.corrupt += 1
      noteDamage(receipt.message, "differs from what was published", offset, at: now)
    }
    if let finalRead {
      messages[place].finalReads |= 1 << UInt32(finalRead)
      finalReads[finalRead].node = session.node
      if messages[place].state == .marker {
        finalReads[finalRead].endedAt = finalReads[finalRead].endedAt ?? now
        finalReads[finalRead].horizon = max(
          finalReads[finalRead].horizon, messages[place].publishedAt)
      }
    }
    if offset >= entries.count { entries += repeatElement(-1, count: offset + 1 - entries.count) }
    let earlier = Int(entries[offset])
    if earlier >= 0 { rereads += 1 }
    if earlier == place { return }
    if earlier >= 0 {
      let old = messages[earlier]
      conflicts.add(
        Witness(
          message: old.id, from: min(old.publishedAt, messages[place].publishedAt), to: now,
          text: """
            offset \(offset) held \(old.id), but reader \(session.client.description) on \
            \(session.node) found \(receipt.message) there at \(now.text)
            """
        ), distinguishedBy: powerLosses)
    }
    entries[offset] = Int32(place)
    if messages[place].offset == offset { return }
    if messages[place].copies == 0 || offset < messages[place].offset {
      messages[place].offset = Int32(offset)
    }
    messages[place].copies += 1
  }

  /// Moves a reader, and returns the index of its final read.
  private mutating func advance(_ session: SessionOpening, to offset: Int, at now: Instant) -> Int?
  {
    var reader = readers[Int(session.client.rawValue)]
    if offset > reader.next {
      let fits = reader.isAtStart || retention?.fillsSegment(offset - reader.next) == true
      gaps.append(
        Gap(
          offsets: reader.next..<offset, reader: session, at: now,
          length: max(published, entries.count, offset), fitsRetention: fits))
      if fits, let finalRead = reader.finalRead { finalReads[finalRead].first = offset }
    }
    (reader.next, reader.isAtStart) = (offset + 1, false)
    reader.furthest = max(reader.furthest, reader.next)
    readers[Int(session.client.rawValue)] = reader
    return reader.finalRead
  }

  private mutating func noteDamage(
    _ id: MessageID, _ problem: String, _ offset: Int, at now: Instant
  ) {
    damage.add(
      Witness(message: id, from: now, to: now, text: "\(id) at offset \(offset) \(problem)")
    )
  }
}
