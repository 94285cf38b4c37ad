public import Environment
public import Harness

/// Counts the violations of one guarantee, and keeps witnesses for the first few.
public struct ViolationLog: Sendable {
  /// The number of violations, including those without a witness.
  public private(set) var count = 0
  var witnesses: [Witness] = []
  private let limit: Int

  /// An empty log that keeps at most `limit` witnesses, usually `Criteria.witnessLimit`.
  public init(limit: Int) {
    self.limit = max(0, limit)
  }

  /// Whether another witness would be kept.
  var hasRoom: Bool { witnesses.count < limit }

  /// Counts a violation and keeps its witness while there is room.
  public mutating func add(_ witness: Witness?) {
    count += 1
    if let witness, hasRoom { witnesses.append(witness) }
  }

  /// Like `add`, but once the log is full, a witness that begins or ends between other `instants`
  /// than all kept ones replaces a redundant one. An exemption that depends on those instants can
  /// then be checked against the witnesses alone.
  mutating func add(_ witness: Witness, distinguishedBy instants: [Instant]) {
    defer { add(witness) }
    if hasRoom || instants.isEmpty { return }
    func periods(_ witness: Witness) -> [Int] {
      [instants.count { $0 < witness.from }, instants.count { $0 <= witness.to }]
    }
    let kept = witnesses.map(periods)
    guard !kept.contains(periods(witness)),
      let redundant = kept.indices.last(where: { kept[..<$0].contains(kept[$0]) })
    else { return }
    witnesses.remove(at: redundant)
  }

  /// Counts the violations of another log after those of this one.
  mutating func add(_ other: ViolationLog) {
    count += other.count
    witnesses.append(contentsOf: other.witnesses.prefix(max(0, limit - witnesses.count)))
  }

  static func + (first: ViolationLog, second: ViolationLog) -> ViolationLog {
    var log = first
    log.add(second)
    return log
  }
}

extension Instant {
  /// Seconds since the run's origin to the microsecond, for witnesses: `12.345678 s`.
  public var text: String {
    let microseconds = nanoseconds.magnitude / 1000
    let fraction = String(microseconds % 1_000_000)
    let zeros = String(repeating: "0", count: 6 - fraction.count)
    return "\(nanoseconds < 0 ? "-" : "")\(microseconds / 1_000_000).\(zeros)\(fraction) s"
  }
}

extension Duration {
  /// Seconds to the microsecond, for witnesses.
  package var text: String { Instant(nanoseconds: nanoseconds).text }

  /// A non-negative duration, rounded for reasons and limits: `250 ms`, `43.6 s`, `60 s`.
  package var roundedText: String {
    let milliseconds = nanoseconds / 1_000_000
    if milliseconds < 1000 { return "\(milliseconds) ms" }
    let tenths = (milliseconds + 50) / 100
    return tenths % 10 == 0 ? "\(tenths / 10) s" : "\(tenths / 10).\(tenths % 10) s"
  }
}
