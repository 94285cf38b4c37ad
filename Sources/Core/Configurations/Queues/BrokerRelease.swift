import Environment

/// A version of RabbitMQ, such as `3.13.7`, `4.2` or `4.1.0-rc.1`.
package struct BrokerRelease: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// For definitions that state no version: the last series with mirrored queues.
  static let assumed = BrokerRelease(numbers: [3, 13])

  package let numbers: [Int]

  private init(numbers: [Int]) { self.numbers = numbers }

  package init?(_ text: String) {
    numbers = text.prefix { $0.isNumber || $0 == "." }.fields(separatedBy: ".").compactMap {
      Int($0)
    }
    guard numbers.count >= 2, numbers[0] >= 3 else { return nil }
  }

  package func isAtLeast(_ first: Int...) -> Bool { !numbers.lexicographicallyPrecedes(first) }

  /// Whether one is the other or its series.
  package func matches(_ other: BrokerRelease) -> Bool {
    zip(numbers, other.numbers).allSatisfy(==)
  }

  package static func < (lhs: Self, rhs: Self) -> Bool {
    lhs.numbers.lexicographicallyPrecedes(rhs.numbers)
  }

  package var description: String { numbers.map(String.init).joined(separator: ".") }
}
