/// The earliest instant at which a broker can have sent what a session receives: the one place
/// where that is computed, for all that is said about "sent before" and "sent after".
///
/// It is the latest of these: the session opened; the publish was invoked; the consumer was asked
/// for, or for a get the get; whatever bounds what the same session received earlier, because a
/// channel keeps its order; and, where the session has one consumer with a prefetch, the settlement
/// was sent without which the broker had no room for another message. All instants in nanoseconds.
///
/// **Room** is sound only while one leader has counted all the time. A new leader, or one that lost
/// sight of the consumer's node, counts from zero what the consumer still holds, and may push more;
/// that breaks the prefetch, but makes nothing of the order of sending. So nothing that is received
/// after a disturbance is dated by the room that it took, but by `counted`. What the channel passed
/// on before keeps its date, and bounds what it passes on later.
package struct EarliestSending: Sendable {
  private static let unlimited = 0

  /// The latest instant after which the broker surely sent something, whatever happened to the
  /// brokers and however much it may push.
  private(set) var after = Int64.min
  private var roomAfter = Int64.min
  /// The room that what was received before a disturbance needed: what came on the channel after it
  /// was sent later, too.
  private(set) var roomBefore = Int64.min
  /// When something was received last, which room that needed, and which what came at an earlier
  /// instant.
  private var received = (at: Int64.min, room: Int64.min, roomEarlier: Int64.min)
  private var isDisturbed = false
  /// When the first consumer was asked for.
  private var consumedAt = Int64.min
  private var consumers = 0
  private var prefetch = unlimited
  private var pushed = 0
  /// When deliveries were settled that have not made room for another one yet.
  private var freed: [Int64] = []
  private var freedHead = 0

  private var room = CountedRoom()

  package init() {}

  /// The latest instant after which the broker surely sent something, if its leaders counted anew
  /// at most as often as something was seen that may have made them.
  package var counted: Int64 { max(sure, room.after) }

  /// The latest instant after which the broker surely sent something, whatever disturbed it.
  var sure: Int64 { max(after, roomBefore) }

  /// The same provided that nothing disturbed the brokers but what is known to have.
  var undisturbed: Int64 { isDisturbed ? sure : roomAfter }

  /// Notes that the broker sent something to the session after `instant`.
  mutating func noteLife(after instant: Int64) {
    after = max(after, instant)
    roomAfter = max(roomAfter, instant)
  }

  /// Notes a consumer that was written; of several nobody knows which one a delivery is for.
  /// `recounts` is as for `push`.
  package mutating func consume(prefetch: UInt16, invokedAt: Int64, recounts: Int = 0) {
    room =
      consumers == 0 ? CountedRoom(prefetch: Int(prefetch), recounts: recounts) : CountedRoom()
    consumedAt = consumers == 0 ? invokedAt : min(consumedAt, invokedAt)
    consumers += 1
    self.prefetch = consumers == 1 ? Int(prefetch) : Self.unlimited
  }

  /// Notes that nobody knows any more which room a delivery takes.
  package mutating func forgetRoom() {
    consumers += 1
    room = CountedRoom()
    prefetch = Self.unlimited
    freed = []
    freedHead = 0
  }

  /// Notes a consumer of which nothing is known.
  package mutating func consumeUnseen() {
    consumedAt = .min
    forgetRoom()
  }

  /// Takes a pushed message, published at an instant; since when it can have been sent. `recounts`
  /// is how often something was seen by then that may have made a leader count anew.
  package mutating func push(
    publishedAt: Int64, recounts: Int = 0
  ) -> (sentAfter: Int64, roomAfter: Int64) {
    room.push(recounts: recounts)
    noteLife(after: max(publishedAt, consumedAt))
    if prefetch != Self.unlimited {
      pushed += 1
      if pushed > prefetch { takeRoom() }
    }
    return (after, roomAfter)
  }

  private mutating func takeRoom() {
    guard freedHead < freed.count else {
      // More than the room that there was: who counted that has not counted all.
      let counted = room
      forgetRoom()
      room = counted
      return
    }
    roomAfter = max(roomAfter, freed[freedHead])
    freedHead += 1
    if freedHead > 64, freedHead > freed.count / 2 {
      freed.removeFirst(freedHead)
      freedHead = 0
    }
  }

  /// Notes that a delivery was settled.
  package mutating func free(at instant: Int64) {
    room.free(at: instant)
    if prefetch != Self.unlimited { freed.append(instant) }
  }

  /// What a get brought that was invoked at an instant; since when it can have been sent.
  mutating func fetch(invokedAt: Int64, publishedAt: Int64) -> (sentAfter: Int64, roomAfter: Int64)
  {
    if prefetch != Self.unlimited { forgetRoom() }
    room = CountedRoom()
    noteLife(after: max(invokedAt, publishedAt))
    return (after, roomAfter)
  }

  /// Notes that what was pushed or fetched last was received, and nothing has disturbed anything.
  mutating func noteReceipt(at instant: Int64) {
    if isDisturbed { return }
    if instant > received.at { received.roomEarlier = received.room }
    (received.at, received.room) = (instant, roomAfter)
  }

  /// Notes from when on room means nothing.
  mutating func disturb(from instant: Int64) {
    guard !isDisturbed else { return }
    isDisturbed = true
    roomBefore = received.at < instant ? received.room : received.roomEarlier
    freed = []
    freedHead = 0
    prefetch = Self.unlimited
  }

  /// Forgets what is of no more use: the session is lost.
  mutating func lose() {
    room = CountedRoom()
    freed = []
    freedHead = 0
  }
}

/// The room of one consumer, counted through disturbances.
///
/// A leader that counts anew may push as many messages as the prefetch allows without any being
/// settled. If that happened n times, the k-th push was still sent after settlement k - p(1 + n) of
/// a consumer with prefetch p. One time more than was seen is allowed for.
private struct CountedRoom: Sendable {
  /// The latest instant after which something was surely sent.
  private(set) var after = Int64.min
  private var prefetch = 0
  private var pushed = 0
  /// How often leaders had been made to count anew when the consumer was asked for.
  private var recountsBefore = 0
  /// When deliveries were settled, but for the first `dropped`.
  private var freed: [Int64] = []
  private var dropped = 0

  /// The room of a consumer; one without a prefetch, or unknown, dates nothing.
  init(prefetch: Int = 0, recounts: Int = 0) {
    self.prefetch = prefetch
    recountsBefore = recounts
  }

  mutating func free(at instant: Int64) {
    if prefetch > 0 { freed.append(instant) }
  }

  mutating func push(recounts: Int) {
    guard prefetch > 0 else { return }
    pushed += 1
    let place = pushed - prefetch * (2 + recounts - recountsBefore) - 1 - dropped
    guard place >= 0 else { return }
    // What was pushed beyond all room was counted by nobody.
    guard place < freed.count else { return self = CountedRoom() }
    after = max(after, freed[place])
    if place > 64, place > freed.count / 2 {
      freed.removeFirst(place)
      dropped += place
    }
  }
}
