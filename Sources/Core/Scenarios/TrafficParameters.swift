import Environment
import Harness

/// The traffic choices that become workload parameters once the nodes, the workload and the number
/// of publishers are known; nil is not chosen.
package struct TrafficParameters: Hashable, Sendable {
  /// Messages per second and queue, over all its publishers; 0 for a closed loop.
  package var rate: Double?
  /// The smallest and the largest message body.
  package var size: ClosedRange<Int64>?
  /// The most unacknowledged messages per consumer; 0 for no limit.
  package var prefetch: Int64?

  package init() {}

  package static let intervalName = "publish-interval-ns"
  package static let smallestName = "payload-min-bytes"
  package static let largestName = "payload-max-bytes"
  package static let prefetchName = "prefetch"

  /// What the parsers accept, for error messages.
  package static let rateForms =
    "0.001 to 1000000 messages per second, such as 100, 2.5, 100/s or 30/min, or unlimited"
  package static let sizeForms =
    "a size from \(Traffic.messageSizes.lowerBound) bytes to "
    + ByteSize.written(Int(Traffic.messageSizes.upperBound))
    + ", such as 4KiB, or an ascending range such as 100..2000"
  package static let prefetchForms = "1 to \(Traffic.prefetches.upperBound), or 0 for unlimited"

  package static func rate(written text: String) -> Double? {
    if WrittenName.matches(text, "unlimited") { return 0 }
    let parts = text.cut(atFirst: "/")
    let digits = (parts?.before ?? text).trimmingSpace
    let unit = (parts?.after ?? "s").trimmingSpace.lowercased()
    guard ["s", "sec", "min"].contains(unit), digits.allSatisfy({ $0.isNumber || $0 == "." }),
      let number = Double(digits)
    else { return nil }
    let rate = unit == "min" ? number / 60 : number
    return rate == 0 || (rate >= 0.001 && rate <= 1_000_000) ? rate : nil
  }

  package static func size(written text: String) -> ClosedRange<Int64>? {
    let bytes = Array(text.utf8)
    let dots = bytes.indices.first { bytes[$0...].starts(with: "..".utf8) }
    let lower = dots.map { String(decoding: bytes[..<$0], as: UTF8.self) } ?? text
    let upper = dots.map { String(decoding: bytes[($0 + 2)...], as: UTF8.self) } ?? text
    guard let smallest = ByteSize.bytes(written: lower),
      let largest = ByteSize.bytes(written: upper), smallest <= largest,
      Traffic.messageSizes.contains(Int64(smallest)), Traffic.messageSizes.contains(Int64(largest))
    else { return nil }
    return Int64(smallest)...Int64(largest)
  }

  package static func prefetch(written text: String) -> Int64? {
    if WrittenName.matches(text, "unlimited") { return 0 }
    guard let count = Int64(text.trimmingSpace), Traffic.prefetches.contains(count) else {
      return nil
    }
    return count
  }
}
