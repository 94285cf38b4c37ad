import Environment
import Operations

/// When the harness itself may have been late, by what it recorded of itself.
///
/// It records the worst lag so far, every few seconds. A stall that made the worst lag grow lies
/// between the looks before and after it, or began before the first of them by no more than its
/// length. Later ones that are no longer than the worst are not recorded.
struct HarnessLag: Sendable {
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

  /// Takes the next look of the harness at itself.
  mutating func observe(_ watch: HarnessWatch, at now: Instant) {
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

  /// The longest stall that may have been in a stretch of time: one that is recorded there, or one
  /// that would not be recorded because there had been a longer one; nil if there was none of more
  /// than the bound, or if one of the latter kind explains less than `share` of the stretch.
  /// Recorded stalls shorter than `tolerated` are ignored.
  func doubt(
    from: Instant, to: Instant, unseen share: Duration, ignoring tolerated: Duration = .zero
  ) -> String? {
    let overlapping = stalls.filter { $0.from <= to && $0.to >= from }
    let recorded = overlapping.map(\.lag).filter { $0 >= tolerated }.max()
    let earlier = stalls.filter { $0.to < from }.map(\.lag).max()
    let lag = [recorded, earlier.flatMap { $0 >= share ? $0 : nil }].compactMap(\.self).max()
    return lag.map { "the harness lagged by \($0.roundedText) (event loop or TCP proxy)" }
  }
}
