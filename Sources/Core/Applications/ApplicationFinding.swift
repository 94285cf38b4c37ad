package import Environment
package import CanonicalJSON
package import Harness

/// Something that a user's program did or failed to do, as opposed to the broker.
package struct ApplicationFinding: Hashable, Sendable, JSONRecord {
  /// The most serious first.
  package enum Kind: String, Sendable, CaseIterable {
    case stepFailed = "step-failed"
    case refused
    case neverCompleted = "never-completed"
    case completedTwice = "completed-twice"
    case stoppedPromising = "stopped-promising"
    case lostWithoutConfirms = "lost-without-confirms"
    case neverResent = "never-resent"
    case lostInFlight = "lost-in-flight"
    case lostByEither = "lost-by-either"
    case lostTransient = "lost-transient"
    case lostInDeadLettering = "lost-in-dead-lettering"
    case discarded, expired
    case deliveryLimit = "delivery-limit"
    case droppedAtLimit = "dropped-at-limit"
    case deadLetterUnroutable = "dead-letter-unroutable"
    case returnedNeverResent = "returned-never-resent"
    case unroutable
    case neverConsumed = "never-consumed"
    case neverReconnected = "never-reconnected"
    case neverConsumedAgain = "never-consumed-again"
    case stalled, exited
    case checkFailed = "check-failed"
    case declaresClassic = "declares-classic"
    case wrongQueue = "wrong-queue"
    case messageChanged = "message-changed"
    case repliesLost = "replies-lost"
    case brokerCrashed = "broker-crashed"
    case unsupportedProtocol = "unsupported-protocol"
    case unsupported, starved
    case notRehearsed = "not-rehearsed"
    case helperFailed = "helper-failed"
    case checkInconclusive = "check-inconclusive"
    case neverConnected = "never-connected"
    case malformedFrames = "malformed-frames"
    case unknownOutcome = "unknown-outcome"
    case unknownRecovery = "unknown-recovery"
    case unknownHandling = "unknown-handling"
    case unknownCompletion = "unknown-completion"
    case promisedTwice = "promised-twice"
    case pointMissed = "point-missed"
    case untouched
    case deliveredTwice = "delivered-twice"
    case returned, closed
    case staysClassic = "stays-classic"
    case notFollowed = "not-followed"
    case finished, untested
    case ignoredSIGTERM = "ignored-sigterm"
  }

  /// What decides the remedy, where the kind does not.
  package enum Cause: String, Sendable, CaseIterable {
    case globalPrefetch = "global-prefetch"
    case queueArgument = "queue-argument"
    case transientQueue = "transient-queue"
    case missingResource = "missing-resource"
    case access
    case missingAcks = "missing-acks"
    case queueExpiry = "queue-expiry"
    case staleTags = "stale-tags"
    case staleQueue = "stale-queue"
  }

  /// The most IDs that a finding keeps; `stoat check --explain` lists all.
  static let mostMessageIDs = 10

  package let kind: Kind
  /// The position of its command.
  package let program: Int
  package var count: Int
  /// The first case.
  package let example: String
  package var cause: Cause?
  /// Whether the scenario calls it intended.
  package var isAccepted = false
  /// Whether end-to-end evidence decides in its place.
  package var isExplanation = false
  /// Of its first messages, the `message_id` or else the `correlation_id`.
  package var messageIDs: [String] = []

  /// The best verdict that a run with it can have.
  package var verdict: Verdict { isAccepted || isExplanation ? .valid : kind.verdict }

  /// Whether it would fail the run as a loss, had a check or the IDs of work not passed.
  package var isOverruledLoss: Bool { isExplanation && kind.isLoss && !isAccepted }

  package static let codec = JSONCodec<Self>.object { field in
    try Self(
      kind: field("kind", \.kind, .choice),
      program: field("program", \.program, .integer(in: 0...ApplicationPlan.mostPrograms)),
      count: field("count", \.count, ApplicationRecord.count),
      example: field("detail", \.example, .string),
      cause: field("cause", \.cause, .optional(.choice), omitting: nil),
      isAccepted: field("accepted", \.isAccepted, .bool, omitting: false),
      isExplanation: field("explanation", \.isExplanation, .bool, omitting: false),
      messageIDs: field("message_ids", \.messageIDs, .list(.string), omitting: []))
  }
}

extension [ApplicationFinding] {
  /// Counts a case, and keeps the example of the first of its kind and program.
  package mutating func add(
    _ kind: Element.Kind, of program: Int, count: Int = 1, cause: Element.Cause? = nil,
    messageID: @autoclosure () -> String? = nil, _ example: @autoclosure () -> String
  ) {
    let index = firstIndex { $0.kind == kind && $0.program == program } ?? endIndex
    if index == endIndex {
      append(Element(kind: kind, program: program, count: 0, example: example(), cause: cause))
    }
    self[index].count += count
    if self[index].count <= Element.mostMessageIDs, let id = messageID() {
      self[index].messageIDs.append(id)
    }
  }
}

extension ApplicationFinding.Kind {
  /// The best verdict that a run with such a finding can have, unless that is accepted.
  package var verdict: Verdict {
    switch self {
    case .refused, .lostWithoutConfirms, .neverResent, .lostInFlight, .lostByEither, .lostTransient,
      .lostInDeadLettering, .discarded, .expired, .deliveryLimit, .deadLetterUnroutable,
      .returnedNeverResent, .unroutable, .neverConsumed, .neverReconnected, .neverConsumedAgain,
      .stalled, .exited, .checkFailed, .declaresClassic, .stepFailed, .droppedAtLimit, .wrongQueue,
      .messageChanged, .repliesLost, .brokerCrashed, .neverCompleted, .completedTwice,
      .stoppedPromising:
      .invalid
    case .unsupported, .starved, .checkInconclusive, .neverConnected, .malformedFrames,
      .unknownOutcome, .unknownRecovery, .unknownHandling, .unsupportedProtocol, .helperFailed,
      .untouched, .notRehearsed, .unknownCompletion, .promisedTwice, .pointMissed:
      .unknown
    case .deliveredTwice, .returned, .closed, .staysClassic, .notFollowed, .finished,
      .ignoredSIGTERM, .untested:
      .valid
    }
  }

  /// Whether it ends the run, since all else may follow from it.
  package var preventsTest: Bool { self == .unsupported || self == .unsupportedProtocol }

  /// Whether it counts messages that are gone.
  package var isLoss: Bool {
    switch self {
    case .lostWithoutConfirms, .neverResent, .lostInFlight, .lostByEither, .lostTransient,
      .lostInDeadLettering, .discarded, .expired, .deliveryLimit, .droppedAtLimit,
      .deadLetterUnroutable, .returnedNeverResent, .unroutable:
      true
    default: false
    }
  }

  /// Whether it rests on a guess that no resend or report to a caller made up for a message.
  var isGuess: Bool {
    [.lostWithoutConfirms, .neverResent, .returnedNeverResent, .lostInFlight, .unknownHandling]
      .contains(self)
  }

  /// Whether it is about the IDs of work, which no single program answers for.
  package var isAboutWork: Bool {
    [.neverCompleted, .completedTwice, .stoppedPromising, .promisedTwice, .unknownCompletion]
      .contains(self)
  }

  /// Whether it is about the script or the nodes of a rehearsal, and not about a program.
  package var isAboutMigration: Bool {
    [.stepFailed, .wrongQueue, .messageChanged, .repliesLost, .brokerCrashed, .notRehearsed]
      .contains(self)
  }

  /// The kinds that can fail a run of `stoat compare --app`.
  package static let failingPrograms = allCases.filter {
    $0.verdict == .invalid && !$0.isAboutMigration && $0 != .droppedAtLimit
  }

  /// Its name in the findings of a night.
  package var signature: String { "app-" + rawValue }

}

extension Instant {
  /// As the examples of findings give it.
  package var inSeconds: String {
    "\(nanoseconds / 1_000_000_000).\(nanoseconds / 100_000_000 % 10) s"
  }
}
