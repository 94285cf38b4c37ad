import Harness

extension Behaviour {
  /// As `maxLength`. The checkers count each message at the largest size of the plan.
  static let maxLengthBytes = Behaviour(
    "max-length-bytes", "the queue holds at most # of ready messages", values: .kibibytes(3...10),
    sign: .drops, traits: [.backlog, .limit]
  ) { bytes, combination in
    combination.limits["max-length-bytes"] = .integer(bytes)
  }
}
