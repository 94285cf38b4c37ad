import Harness

extension QueueResult {
  /// The violations of `exactly-once-effect` as a sentence that tells messages that were never
  /// processed from duplicates; nil if there are none, or if the result does not count the latter.
  package var effectViolations: String? {
    guard let total = finding(.exactlyOnceEffect)?.violations, total > 0,
      let repeated = count(MeasureName.effectsAfterSettledAck)
    else { return nil }
    var parts: [String] = []
    if total > repeated {
      let missing = Readable.counted(total - repeated, "message was", "messages were")
      parts.append("\(missing) never processed")
    }
    if repeated > 0 {
      let again = Readable.counted(repeated, "message was", "messages were")
      parts.append("\(again) processed twice despite deduplication")
    }
    return parts.joined(separator: ", and ") + "."
  }
}
