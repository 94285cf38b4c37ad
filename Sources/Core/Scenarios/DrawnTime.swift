import CanonicalJSON
import Environment

/// A time as a schedule writes it: fixed, or a range from which the seed draws. Whole milliseconds.
package struct DrawnTime: Hashable, Sendable {
  /// The longest time of a schedule.
  static let limit = Duration.seconds(86_400)
  /// How one time is written, as a regular expression.
  static let pattern = Duration.writtenPattern
  /// How a time or a range is written.
  static let rangePattern = "\(pattern)((\\.\\.|-) *\(pattern))?"

  /// The earliest, in milliseconds.
  package var earliest: Int64
  /// How many milliseconds it may be drawn from, the earliest included; 1 for a fixed time.
  package var choices: Int64

  /// Exactly this time.
  init(_ time: Duration) {
    earliest = time.nanoseconds / 1_000_000
    choices = 1
  }

  /// A time from `lower` on and before `upper`, which lies later.
  init(from lower: Duration, before upper: Duration) {
    earliest = lower.nanoseconds / 1_000_000
    choices = upper.nanoseconds / 1_000_000 - earliest
  }

  /// The latest time that it can be.
  package var latest: Duration { .milliseconds(earliest + choices - 1) }

  /// The time for the next of `draws`; a fixed time takes none.
  func resolve(_ draws: inout SeededGenerator) -> Duration {
    let drawn = choices == 1 ? 0 : draws.draw(in: 0...(choices - 1))
    return .milliseconds(earliest + drawn)
  }
}

extension JSONReader {
  /// A duration in whole milliseconds, at least `least` and at most a day.
  func time(atLeast least: Duration = .zero) throws(JSONError) -> Duration {
    let time = try writtenDuration()
    try checkLimits(of: time)
    guard time >= least else { throw mismatch(expected: "at least \(least.written)") }
    return time
  }

  /// A duration, or a range of them: `8s..10s` or `8s-10s`.
  func drawnTime() throws(JSONError) -> DrawnTime {
    guard case .string(let text) = value, let ends = Self.ends(ofRange: text) else {
      return DrawnTime(try time())
    }
    // With a third dot, `0s...5s` would end at half a second.
    guard !ends.upper.hasBytePrefix("."), let lower = Duration(written: ends.lower),
      let upper = Duration(written: ends.upper)
    else { throw mismatch(expected: "a range such as 8s..10s, with a unit at both ends") }
    guard lower < upper else {
      throw mismatch(expected: "a range whose end is later than its beginning")
    }
    try checkLimits(of: lower)
    try checkLimits(of: upper)
    return DrawnTime(from: lower, before: upper)
  }

  private static func ends(ofRange text: String) -> (lower: String, upper: String)? {
    if let dots = text.firstRange(of: "..") {
      return (String(text[..<dots.lowerBound]), String(text[dots.upperBound...]))
    }
    guard let parts = text.cut(atFirst: "-"), !parts.before.isEmpty else { return nil }
    return (parts.before, parts.after)
  }

  private func checkLimits(of time: Duration) throws(JSONError) {
    guard time <= DrawnTime.limit else { throw mismatch(expected: "at most 24h") }
    guard time.nanoseconds.isMultiple(of: 1_000_000) else {
      throw mismatch(expected: "whole milliseconds, the resolution of scenarios")
    }
  }
}
