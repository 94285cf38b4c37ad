import Operations

/// When a stream may remove its oldest segments.
package struct StreamRetention: Hashable, Sendable {
  /// An upper bound for what the chunk header, properties and trailer add to a message body.
  private static let overhead = 512.0
  /// A segment is closed after this many chunks, whatever its size.
  private static let segmentChunks = 256_000

  package let maxBytes: Int64?
  package let maxAge: Duration?
  private let segmentBytes: Double
  private let bodies: ClosedRange<Double>

  /// Nil unless the queue is a stream with a limit. A policy overrides an argument.
  package init?(_ queue: QueuePlan, largestBody: Int?, smallestBody: Int? = nil) {
    func values(_ key: String) -> [QueueSettings.Value] {
      [queue.policy[key] ?? queue.options.arguments["x-" + key], queue.operatorPolicy[key]]
        .compactMap(\.self)
    }
    guard queue.kind.isLog else { return nil }
    maxBytes = values("max-length-bytes").compactMap(\.integer).min()
    maxAge = values("max-age").compactMap { Self.age($0.description) }.min()
    segmentBytes = Double(values("stream-max-segment-size-bytes").first?.integer ?? 500_000_000)
    let largest = largestBody ?? Int(Traffic.messageSizes.upperBound)
    bodies = Double(min(smallestBody ?? largest, largest))...Double(largest)
    if maxBytes == nil, maxAge == nil { return nil }
  }

  /// A value of `max-age`, such as `30s` or `7D`.
  package static func age(_ text: String) -> Duration? {
    let units: [Character: Int] = [
      "s": 1, "m": 60, "h": 3_600, "D": 86_400, "M": 2_592_000, "Y": 31_536_000,
    ]
    guard let unit = text.last.flatMap({ units[$0] }), let count = UInt32(text.dropLast()),
      count > 0
    else { return nil }
    return .seconds(min(Int(count) * unit, 1 << 32))
  }

  /// An upper bound for the size of so many messages. Body sizes are uniform, so by Hoeffding's
  /// inequality their sum exceeds it with a probability below e^-18.
  private func bytes(of messages: Int) -> Double {
    let (count, spread) = (Double(max(0, messages)), bodies.upperBound - bodies.lowerBound)
    return count * (bodies.lowerBound + Self.overhead) + spread
      * min(count, count / 2 + 3 * count.squareRoot())
  }

  /// Whether so many messages can fill a segment.
  package func fillsSegment(_ messages: Int) -> Bool {
    bytes(of: messages) >= segmentBytes || messages >= Self.segmentChunks
  }

  /// Whether a log of `length` messages may have removed the segment of the message at `offset`.
  package func mayRemove(offset: Int, age: Duration, length: Int) -> Bool {
    guard fillsSegment(length) else { return false }
    if let maxAge, age >= maxAge { return true }
    let fromSegment = bytes(of: length - offset) + segmentBytes
    return maxBytes.map { fromSegment > Double($0) } ?? false
  }
}
