extension GuaranteeFacts {
  static let singleActive = GuaranteeFacts(
    promise: "a single-active-consumer queue delivers to one consumer at a time",
    violation: "# time, two consumers of a single-active-consumer queue were active together.",
    "# times, two consumers of a single-active-consumer queue were active together.",
    excerpt: ExcerptRules(.nearest, keeps: [.faults, .disturbances, .consumes]))
}
