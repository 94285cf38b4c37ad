package import Program
import Environment

/// The value of `--seeds`: numbers and ranges with both ends, such as `1..10`, `1-10` or `1,5..7`.
package struct SeedList {
  private static let rangeSigns = ["...", "..=", "..", "-"]

  /// In the order in which they were written.
  private let ranges: [ClosedRange<UInt64>]
  package let count: Int
  /// The number, if one was written alone. Each command gives it its own meaning.
  package let loneNumber: UInt64?

  /// Throws a usage error for anything else, for a repeated seed, and for more than `limit` seeds.
  package init(parsing text: String, limit: Int) throws {
    let parts = text.fields(separatedBy: ",", omittingEmpty: false)
    let ranges = try parts.map { try Self.range($0) }
    var total: UInt64 = 0
    for range in ranges {
      total += min(range.upperBound - range.lowerBound, UInt64(limit)) + 1
      guard total <= UInt64(limit) else { throw Self.tooMany(limit: limit) }
    }
    let sorted = ranges.sorted { $0.lowerBound < $1.lowerBound }
    for (first, second) in zip(sorted, sorted.dropFirst()) where first.overlaps(second) {
      throw Self.failure("seed \(second.lowerBound) is named twice")
    }
    self.ranges = ranges
    count = Int(total)
    loneNumber = Self.number(text)
  }

  package var all: [UInt64] { ranges.flatMap { Array($0) } }

  /// How the list was read, such as `4 seeds: 1, 5 to 7`.
  package var reading: String {
    let shown = ranges.prefix(10).map { range -> String in
      range.count == 1 ? "\(range.lowerBound)" : "\(range.lowerBound) to \(range.upperBound)"
    }
    let rest = ranges.count > shown.count ? ", …" : ""
    return "\(count) \(count == 1 ? "seed" : "seeds"): \(shown.joined(separator: ", "))\(rest)"
  }

  package static func tooMany(limit: Int) -> CommandFailure {
    failure("too many seeds; this command takes at most \(limit)")
  }

  private static func range(_ text: String) throws -> ClosedRange<UInt64> {
    if let seed = number(text) { return seed...seed }
    for sign in rangeSigns {
      guard let place = text.firstRange(of: sign),
        let first = number(String(text[..<place.lowerBound])),
        let last = number(String(text[place.upperBound...]))
      else { continue }
      guard first <= last else {
        throw failure("the range \(text) descends; write \(last)..\(first)")
      }
      return first...last
    }
    throw failure(
      "\"\(text)\" is not a seed from 0 to \(UInt64.max) or a range; write for example 1..10, 1-10 "
        + "or 1,5,9")
  }

  /// One seed: decimal, or hexadecimal after `0x`.
  package static func number(_ written: String) -> UInt64? {
    let text = written.trimmingSpace.lowercased()
    return text.hasPrefix("0x") ? UInt64(text.dropFirst(2), radix: 16) : UInt64(text)
  }

  private static func failure(_ problem: String) -> CommandFailure {
    CommandFailure.usage("--seeds: \(problem)")
  }
}
