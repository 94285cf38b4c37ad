import AMQP
import Applications
import Environment

/// The errors with which the broker has answered a program since that last got work done.
struct Refusal {
  /// Fewer errors may be the effect of a failure, or first attempts.
  static let minRepeats = 3

  /// The broker's own words.
  var text: String
  var cause: ApplicationFinding.Cause?
  /// Whether a publish that arrives shows that the program got past it. Otherwise it takes an ack.
  var endsWithPublish: Bool
  var count = 1
  let since: Instant
  var last: Instant

  var isRepeated: Bool { count >= Self.minRepeats }
}

extension Recording {
  /// Keeps the broker's own error. One that no retry can get past is a finding at once. `isProbe`
  /// says whether it answers a passive declaration.
  mutating func note(_ notice: CloseNotice, of program: Int, isProbe: Bool = false) {
    guard notice.replyCode >= 400, !notice.isOfExclusiveConsumer else { return }
    if notice.replyCode == ReplyCode.resourceLocked {
      note(.closed, of: program, "\(notice.replyCode) \(notice.replyText)")
      return programs[program].flows.lockRefusals.add(at: now)
    }
    let method = [notice.classID, notice.methodID]
    let isDeclareOrConsume = [[50, 10], [60, 10], [60, 20], [60, 70]].contains(method)
    let cause = notice.cause
    // No client can bring back an exchange that the script of a rehearsal has deleted.
    let isOfScript = migration != nil && notice.replyText.contains("no exchange '" + scriptPrefix)
    let isFinal =
      notice.replyCode == ReplyCode.notImplemented || cause == .transientQueue || isOfScript
      || (isDeclareOrConsume && notice.replyCode == ReplyCode.preconditionFailed)
    let text = "\(notice.replyCode) \(notice.replyText)"
    note(isFinal ? .refused : .closed, of: program, cause: isFinal ? cause : nil, text)
    programs[program].flows.add(notice, text: text, at: now, faults)
    let isOfPublishing = method == [60, 40]
    programs[program].note(
      Refusal(
        text: text, cause: cause, endsWithPublish: isProbe || isOfPublishing, since: now, last: now)
    )
  }
}

extension CloseNotice {
  /// Whether it tells a standby that another consumer has the queue to itself.
  var isOfExclusiveConsumer: Bool {
    replyCode == ReplyCode.accessRefused && replyText.hasSuffix("in exclusive use")
  }

  var isOfUnknownTag: Bool { replyText.contains("unknown delivery tag") }

  /// RabbitMQ gives two of these only in words.
  var cause: ApplicationFinding.Cause? {
    if isOfUnknownTag { return .staleTags }
    if replyText.contains("transient_nonexcl_queues") { return .transientQueue }
    if replyText.contains("global qos") || replyText.contains("global_qos") {
      return .globalPrefetch
    }
    switch replyCode {
    case ReplyCode.preconditionFailed where classID == 50: return .queueArgument
    case ReplyCode.notFound where replyText.contains("NOT_FOUND - no "): return .missingResource
    case ReplyCode.accessRefused where classID <= 10, ReplyCode.notAllowed where classID <= 10:
      return .access
    default: return nil
    }
  }
}
