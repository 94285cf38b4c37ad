import Environment

/// A version of RabbitMQ, such as `3.13.7`, `4.2` or `4.1.0-rc.1`. A series precedes its releases.
///
/// Ask it for a `RabbitMQFeature` instead of comparing it with a number.
package struct BrokerRelease: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// For definitions that state no version: the last series with mirrored queues.
  package static let assumed: BrokerRelease = [3, 13]

  package let numbers: [Int]

  /// The numbers before any suffix; none if `text` does not begin with one.
  package init(numbersIn text: String) {
    let numeric = text.prefix { $0.isNumber || $0 == "." }
    numbers = numeric.fields(separatedBy: ".").compactMap { Int($0) }
  }

  /// Nil unless `text` names at least a series, from 3.0 on.
  package init?(_ text: String) {
    self.init(numbersIn: text)
    guard numbers.count >= 2, numbers[0] >= 3 else { return nil }
  }

  /// The release in a history's label, such as `rabbitmq 3.9.29`; nil for any other system. A lone
  /// `3` counts as 3.10, and any other major version as its first series.
  package init?(ofSystem label: String) {
    let words = label.fields(separatedBy: " ")
    guard words.count > 1, words[0].lowercased() == "rabbitmq" else { return nil }
    let stated = BrokerRelease(numbersIn: words[1]).numbers
    guard let major = stated.first else { return nil }
    numbers = stated.count > 1 ? stated : [major, major == 3 ? 10 : 0]
  }

  /// Such as `4.2` for `4.2.5`.
  package var series: BrokerRelease { BrokerRelease(numbers: Array(numbers.prefix(2))) }

  /// For a series, a bound that follows all its releases; otherwise the release itself.
  package var latestPatch: BrokerRelease {
    self == series ? BrokerRelease(numbers: numbers + [.max]) : self
  }

  /// Whether one is the other or its series.
  package func matches(_ other: BrokerRelease) -> Bool {
    zip(numbers, other.numbers).allSatisfy(==)
  }

  package static func < (lhs: Self, rhs: Self) -> Bool {
    lhs.numbers.lexicographicallyPrecedes(rhs.numbers)
  }

  package var description: String { numbers.map(String.init).joined(separator: ".") }

  private init(numbers: [Int]) { self.numbers = numbers }
}

extension BrokerRelease: ExpressibleByArrayLiteral {
  package init(arrayLiteral numbers: Int...) { self.init(numbers: numbers) }
}

/// Consecutive releases.
package struct ReleaseRange: Hashable, Sendable, CustomStringConvertible {
  package static let all = ReleaseRange()

  /// Nil if no lower bound is known.
  package var first: BrokerRelease?
  /// The first release after the range; nil if it has not ended.
  package var end: BrokerRelease?

  package static func from(_ first: BrokerRelease, before end: BrokerRelease? = nil) -> Self {
    ReleaseRange(first: first, end: end)
  }

  package static func before(_ end: BrokerRelease) -> Self { ReleaseRange(end: end) }

  package func contains(_ release: BrokerRelease) -> Bool {
    if let first, release < first { return false }
    return end.map { release < $0 } ?? true
  }

  /// Such as `from 4.0, before 4.3`.
  package var description: String {
    let bounds = [first.map { "from \($0)" }, end.map { "before \($0)" }].compactMap(\.self)
    return bounds.isEmpty ? "all" : bounds.joined(separator: ", ")
  }
}
