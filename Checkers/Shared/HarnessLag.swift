public import Environment
public import Operations

/// Tracks stalls of Stoat itself, so that a checker does not blame the broker for them.
///
/// A history records the worst lag so far, every few seconds. A stall that raised it lies between
/// two such samples, or began at most its own length before the first. Later stalls that are no
/// longer than the worst one are not recorded.
public struct HarnessLag: Sendable {
  /// By how much the harness may be late before anything about time is in doubt.
  static let bound = Duration.seconds(1)
  /// Of more stalls the last ones count as one.
  private static let maximumStalls = 64

  private struct Stall: Sendable {
    /// No part of it was earlier.
    var from: Instant
    var to: Instant
    var lag: Duration
  }
  private var stalls: [Stall] = []
  private var lastLook: Instant?
  private var worst = Duration.zero

  /// A tracker that has seen no stall.
  public init() {}

  /// Takes the sample of an `Event.watched`, with the time of that event.
  public mutating func observe(_ watch: HarnessWatch, at now: Instant) {
    let lag = max(watch.loopLag ?? .zero, watch.relayLag ?? .zero)
    if lag > worst {
      worst = lag
      if lag > Self.bound {
        let from = lastLook.map { $0 + (.zero - lag) } ?? Instant(nanoseconds: .min)
        add(Stall(from: from, to: now, lag: lag))
      }
    }
    lastLook = now
  }

  private mutating func add(_ stall: Stall) {
    guard stalls.count >= Self.maximumStalls, let last = stalls.popLast() else {
      return stalls.append(stall)
    }
    stalls.append(Stall(from: min(last.from, stall.from), to: stall.to, lag: stall.lag))
  }

  /// Why a delay in this interval may be Stoat's own; nil if no stall of over a second explains it.
  ///
  /// A recorded stall counts if it overlaps the interval and is not shorter than `tolerated`. An
  /// earlier stall can hide later ones, so it counts if it is at least as long as `share`: pass the
  /// amount by which the delay exceeds its limit.
  public func doubt(
    from: Instant, to: Instant, unseen share: Duration, ignoring tolerated: Duration = .zero
  ) -> String? {
    let overlapping = stalls.filter { $0.from <= to && $0.to >= from }
    let recorded = overlapping.map(\.lag).filter { $0 >= tolerated }.max()
    let earlier = stalls.filter { $0.to < from }.map(\.lag).max()
    let lag = [recorded, earlier.flatMap { $0 >= share ? $0 : nil }].compactMap(\.self).max()
    return lag.map { "the harness lagged by \($0.roundedText) (event loop or TCP proxy)" }
  }
}
