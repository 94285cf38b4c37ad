package import Environment
package import CanonicalJSON
package import Harness

/// Something that a user's program did or failed to do, as opposed to the broker.
package struct ApplicationFinding: Hashable, Sendable, JSONRecord {
  /// The most serious first.
  package enum Kind: String, Sendable, CaseIterable {
    case refused
    case lostWithoutConfirms = "lost-without-confirms"
    case neverResent = "never-resent"
    case lostInFlight = "lost-in-flight"
    case lostByEither = "lost-by-either"
    case lostTransient = "lost-transient"
    case unroutable
    case neverReconnected = "never-reconnected"
    case neverConsumedAgain = "never-consumed-again"
    case stalled, exited
    case neverConnected = "never-connected"
    case malformedFrames = "malformed-frames"
    case unknownOutcome = "unknown-outcome"
    case unknownRecovery = "unknown-recovery"
    case unknownHandling = "unknown-handling"
    case deliveredTwice = "delivered-twice"
    case returned, closed
    case staysClassic = "stays-classic"
    case notFollowed = "not-followed"
    case finished
    case ignoredSIGTERM = "ignored-sigterm"
  }

  package let kind: Kind
  /// The position of its command.
  package let program: Int
  package var count: Int
  /// The first case.
  package let example: String

  package static let codec = JSONCodec<Self>.object { field in
    try Self(
      kind: field("kind", \.kind, .choice),
      program: field("program", \.program, .integer(in: 0...ApplicationPlan.mostPrograms)),
      count: field("count", \.count, .count), example: field("detail", \.example, .string))
  }
}

extension [ApplicationFinding] {
  /// Counts a case, and keeps the example of the first of its kind and program.
  package mutating func add(
    _ kind: Element.Kind, of program: Int, count: Int = 1, _ example: @autoclosure () -> String
  ) {
    if let index = firstIndex(where: { $0.kind == kind && $0.program == program }) {
      self[index].count += count
    } else {
      append(Element(kind: kind, program: program, count: count, example: example()))
    }
  }
}

extension ApplicationFinding.Kind {
  /// The best verdict that a run with such a finding can have.
  package var verdict: Verdict {
    switch self {
    case .refused, .lostWithoutConfirms, .neverResent, .lostInFlight, .lostByEither, .lostTransient,
      .unroutable,
      .neverReconnected, .neverConsumedAgain, .stalled, .exited:
      .invalid
    case .neverConnected, .malformedFrames, .unknownOutcome, .unknownRecovery, .unknownHandling:
      .unknown
    case .deliveredTwice, .returned, .closed, .staysClassic, .notFollowed, .finished,
      .ignoredSIGTERM:
      .valid
    }
  }

  /// Its name in the findings of a night.
  package var signature: String { "app-" + rawValue }

  /// What is counted (nil for the program itself), what happened to it, and the usual remedy.
  package var words: (unit: String?, event: String, remedy: String) {
    switch self {
    case .refused:
      (
        "request", "refused by the broker",
        "Quorum queues need prefetch per consumer, and refuse the arguments of classic queues."
      )
    case .lostWithoutConfirms:
      ("message", "lost without confirms", "Turn on publisher confirms, and resend what gets none.")
    case .neverResent:
      (
        "message", "nacked or unconfirmed and never resent",
        "Keep each message until its confirm, and resend it after a nack or a reconnect."
      )
    case .lostInFlight:
      ("message", "lost in flight under automatic acks", "Ack manually, after processing.")
    case .lostByEither:
      (
        "message", "lost by the broker or under automatic acks",
        "Ack manually, and run again to tell which."
      )
    case .lostTransient:
      (
        "transient message", "lost when a node failed",
        "Declare durable queues, and publish with delivery mode 2."
      )
    case .unroutable:
      (
        "message", "unroutable and dropped",
        "Bind before publishing, and set the mandatory flag or an alternate exchange."
      )
    case .neverReconnected:
      (nil, "never reconnected", "Reconnect in a loop, or turn on automatic recovery.")
    case .neverConsumedAgain:
      (
        nil, "was connected but never consumed again",
        "Subscribe again after a reconnect, a channel error and a basic.cancel."
      )
    case .stalled:
      (nil, "stopped publishing", "Time out on confirms, then open a new channel and resend.")
    case .exited:
      (nil, "exited", "Handle connection errors, or restart it in the command as production does.")
    case .neverConnected: (nil, "never connected", "Make it connect to $AMQP_URL.")
    case .malformedFrames:
      (
        "connection", "not recorded after malformed frames",
        "Use AMQP 0-9-1 without TLS, and let one thread at a time write to a connection."
      )
    case .unknownOutcome: ("message", "with an unknown outcome", "")
    case .unknownRecovery:
      (
        nil, "had not resumed all its work when the load ended",
        "Keep it busy until the end, and use a longer --load, or none."
      )
    case .unknownHandling:
      (
        nil, "may have discarded messages that were acked automatically",
        "Ack manually, after processing."
      )
    case .deliveredTwice: ("message", "delivered twice", "Make the consumer idempotent.")
    case .returned: ("message", "returned by the broker", "Handle basic.return.")
    case .closed: ("channel", "closed by the broker with an error", "")
    case .staysClassic: ("queue", "not tested as a quorum queue", "Declare it durable.")
    case .notFollowed: ("message", "not followed", "")
    case .finished: (nil, "exited with status 0 before the load ended", "")
    case .ignoredSIGTERM: (nil, "ignored SIGTERM and was killed", "")
    }
  }
}

extension Instant {
  /// As the examples of findings give it.
  package var inSeconds: String {
    "\(nanoseconds / 1_000_000_000).\(nanoseconds / 100_000_000 % 10) s"
  }
}
