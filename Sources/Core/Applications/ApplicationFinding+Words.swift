extension ApplicationFinding.Kind {
  /// What is counted (nil for the program itself), and what happened to it.
  package var words: (unit: String?, event: String) {
    switch self {
    case .stepFailed: (nil, "stopped")
    case .wrongQueue: (nil, "left a queue that differs from the plan")
    case .messageChanged: (nil, "changed a message")
    case .repliesLost: (nil, "separated a caller from its responders")
    case .brokerCrashed: (nil, "met a crash that no fault explains")
    case .notRehearsed: (nil, "was not fully tested")
    case .droppedAtLimit: ("message", "dropped or dead-lettered at a limit")
    case .refused: ("request", "refused by the broker")
    case .neverCompleted: ("ID", "promised and never completed")
    case .completedTwice: ("ID", "completed more than once")
    case .stoppedPromising: (nil, "accepted no work after the last fault")
    case .promisedTwice: ("ID", "promised more than once")
    case .unknownCompletion: (nil, "could not be checked by its IDs")
    case .pointMissed: ("protocol point", "not reached")
    case .lostWithoutConfirms: ("message", "lost without confirms")
    case .neverResent: ("message", "nacked or unconfirmed and never resent")
    case .lostInFlight: ("message", "lost in flight under automatic acks")
    case .lostByEither: ("message", "lost by the broker or under automatic acks")
    case .lostTransient: ("transient message", "lost when a node failed")
    case .unroutable: ("message", "unroutable and dropped")
    case .lostInDeadLettering: ("message", "lost in at-most-once dead-lettering")
    case .discarded: ("message", "rejected and discarded")
    case .expired: ("message", "expired")
    case .deliveryLimit: ("message", "dropped at the delivery limit")
    case .deadLetterUnroutable: ("message", "dead-lettered to no queue")
    case .returnedNeverResent: ("message", "returned and never resent")
    case .neverConsumed: (nil, "never consumed a message")
    case .checkFailed: (nil, "failed")
    case .checkInconclusive: (nil, "gave no result")
    case .declaresClassic: ("declaration", "with x-queue-type classic")
    case .unsupported: (nil, "needs a feature that the embedded broker lacks")
    case .unsupportedProtocol: (nil, "uses a protocol that Stoat cannot record")
    case .helperFailed: (nil, "failed")
    case .untouched: (nil, "met no fault")
    case .untested: (nil, "was not tested")
    case .starved: (nil, "subscribed but received nothing")
    case .neverReconnected: (nil, "never reconnected")
    case .neverConsumedAgain: (nil, "was connected but did not consume as before")
    case .stalled: (nil, "stopped publishing")
    case .exited: (nil, "exited")
    case .neverConnected: (nil, "never connected")
    case .malformedFrames: ("connection", "not recorded after malformed frames")
    case .unknownOutcome: ("message", "with an unknown outcome")
    case .unknownRecovery: (nil, "had not resumed all its work when the load ended")
    case .unknownHandling: (nil, "may not have handled messages that were acked")
    case .deliveredTwice: ("message", "delivered twice")
    case .returned: ("message", "returned by the broker")
    case .closed: ("channel", "closed by the broker with an error")
    case .staysClassic: ("queue", "not tested as a quorum queue")
    case .notFollowed: ("message", "not followed")
    case .finished: (nil, "exited with status 0 before the load ended")
    case .ignoredSIGTERM: (nil, "ignored SIGTERM and was killed")
    }
  }

  fileprivate var remedy: String {
    switch self {
    case .lostWithoutConfirms: "Turn on publisher confirms, and resend what gets none."
    case .neverResent:
      "Keep each message until its confirm, and resend it after a nack or a reconnect."
    case .neverCompleted:
      "Promise work only once it is confirmed or stored, and ack it only once it is done. If a "
        + "kill took only the log line, print the completed IDs from the database with --check."
    case .completedTwice: "Make the consumer idempotent, or pass --accept completed-twice."
    case .stoppedPromising: "Reconnect in a loop, and open a new channel after an error."
    case .promisedTwice: "Use IDs that stay unique after a restart, and print each promise once."
    case .unknownCompletion:
      "Check the patterns against the output in apps/. The load must run to the end, and the "
        + "consumers must keep up with it."
    case .pointMissed: "Keep it busy with each kind of its work, or name the points in a scenario."
    case .lostInFlight: "Ack manually, after processing."
    case .lostByEither: "Ack manually, and run again to tell which."
    case .lostTransient: "Declare durable queues, and publish with delivery mode 2."
    case .unroutable: "Bind before publishing, and set the mandatory flag or an alternate exchange."
    case .lostInDeadLettering:
      "Use quorum queues with "
        + "--policy dead-letter-strategy=at-least-once,overflow=reject-publish."
    case .discarded: "Requeue it, or give the queue a dead-letter exchange."
    case .expired: "Raise the TTL, or give the queue a dead-letter exchange."
    case .deliveryLimit: "Give the queue a dead-letter exchange, or raise its delivery-limit."
    case .deadLetterUnroutable:
      "Bind a queue to the dead-letter exchange with the dead-letter routing key."
    case .returnedNeverResent:
      "Handle basic.return: correct the route, and publish the message again."
    case .neverConsumed: "Ack each message after handling it."
    case .declaresClassic:
      "Remove the argument: RabbitMQ refuses it for a queue that has become a quorum queue."
    case .unsupported: "Run it on RabbitMQ: omit --system."
    case .unsupportedProtocol: "Use AMQP 0-9-1 without TLS for the test, as $AMQP_URL does."
    case .helperFailed: "Correct it, or restart it in its command."
    case .untouched: "Use --scenario application, which reaches every connection."
    case .starved: "Check the names of its queues and bindings."
    case .neverReconnected: "Reconnect in a loop, or turn on automatic recovery."
    case .neverConsumedAgain:
      "Subscribe again after a reconnect, a channel error and a basic.cancel."
    case .stalled: "Time out on confirms, then open a new channel and resend."
    case .exited: "Handle connection errors, or restart it in the command as production does."
    case .neverConnected: "Make it connect to $AMQP_URL, or run it as --setup or --helper."
    case .malformedFrames:
      "Use AMQP 0-9-1 without TLS, and let one thread at a time write to a connection."
    case .unknownRecovery:
      "Keep it busy until the end or let it exit, and use a longer --load, or none."
    case .unknownHandling: "Ack manually, after processing."
    case .deliveredTwice:
      "The consumer must be idempotent; --completed-id or a --check can test that."
    case .staysClassic: "Declare it durable."
    case .refused, .checkFailed, .checkInconclusive, .unknownOutcome, .returned, .closed,
      .notFollowed, .finished, .ignoredSIGTERM, .untested, .stepFailed, .repliesLost, .wrongQueue,
      .messageChanged, .brokerCrashed,
      .notRehearsed, .droppedAtLimit:
      ""
    }
  }
}

extension ApplicationFinding {
  /// What the program's developer can do; empty if there is nothing to do.
  package var remedy: String { isAccepted ? "" : cause?.remedy ?? kind.remedy }
}

extension ApplicationFinding.Cause {
  fileprivate var remedy: String {
    switch self {
    case .globalPrefetch:
      "Set the prefetch per consumer. Celery 5.5 does that with task_default_queue_type = 'quorum'."
    case .queueArgument:
      "Remove the argument that the error names, or declare the queue alike everywhere."
    case .transientQueue:
      "Declare the queue durable or exclusive, or set "
        + "deprecated_features.permit.transient_nonexcl_queues = true on all nodes."
    case .missingResource: "Declare what is missing, or create it with --definitions or --setup."
    case .queueExpiry: "Remove x-expires, or keep a consumer on the queue."
    case .missingAcks: "Ack each message after handling it. If that takes so long, extend the load."
    case .staleTags: "Ack each delivery once, on its own channel, and forget its tag with that."
    case .staleQueue:
      "After a reconnect, declare and bind its temporary queues again, and use their new names."
    case .access: "Connect to $AMQP_URL, or create the user and virtual host with --definitions."
    }
  }
}
