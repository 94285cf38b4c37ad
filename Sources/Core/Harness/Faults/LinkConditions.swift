/// How bad a link is, in each direction, as a plan says it: any system may make it so.
///
/// A relay has a type of its own for what it is told (`LinkShape`: bounds, whole microseconds, a
/// seed), because a relay knows no plans.
public struct LinkConditions: Hashable, Sendable {
  /// Added to the way of every byte.
  public var delay: Duration
  /// At most so much more, drawn anew for what is read at once; the order stays.
  public var jitter: Duration
  /// Bytes a second; 0 for no limit.
  public var bandwidth: Int
  /// How often nothing passes for a while; zero for never.
  public var stallEvery: Duration
  /// For how long nothing passes then.
  public var stallFor: Duration
  /// What happens to single packets, which no relay can do: it carries streams.
  public var packets: PacketConditions

  /// Conditions.
  public init(
    delay: Duration = .zero, jitter: Duration = .zero, bandwidth: Int = 0,
    stallEvery: Duration = .zero, stallFor: Duration = .zero,
    packets: PacketConditions = PacketConditions()
  ) {
    self.delay = delay
    self.jitter = jitter
    self.bandwidth = bandwidth
    self.stallEvery = stallEvery
    self.stallFor = stallFor
    self.packets = packets
  }
}

/// What happens to packets, each in so many of a thousand.
public struct PacketConditions: Hashable, Sendable {
  /// They are lost.
  public var lost: Int
  /// They come twice.
  public var doubled: Int
  /// They overtake others, which the delay holds back.
  public var reordered: Int

  /// Conditions; without any nothing happens to packets.
  public init(lost: Int = 0, doubled: Int = 0, reordered: Int = 0) {
    self.lost = lost
    self.doubled = doubled
    self.reordered = reordered
  }

  /// Whether anything happens.
  public var isHarmful: Bool { self != PacketConditions() }
}
