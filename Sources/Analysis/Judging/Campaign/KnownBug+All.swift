import Harness

extension KnownBug {
  /// The most harmful first. An entry states only what runs or upstream sources show.
  package static let all: [KnownBug] = [
    KnownBug(
      scenario: "uncommitted-tail",
      title: "Quorum queues lose confirmed messages when a former leader returns",
      links: ["https://github.com/rabbitmq/ra/pull/508"],
      versions: "through 4.0.6; fixed in 4.0.7", fixedIn: [4, 0, 7], isCauseConfirmed: true,
      cause: """
        The former leader applies uncommitted entries at the end of its log. A single Ra follower \
        does so before the fix, and not after it.
        """,
      symptoms: [.atLeastOnce, .replicasAgree, .flaggedRedelivery, .noOrphans]),
    KnownBug(
      scenario: "many-consumers",
      title: "Replicas of a quorum queue with many consumers diverge when a follower fails",
      links: [
        "https://github.com/rabbitmq/rabbitmq-server/issues/14136",
        "https://github.com/rabbitmq/rabbitmq-server/pull/13971",
      ],
      versions: "before 4.1.1; seen on 3.10.8 and 3.13.7", fixedIn: [4, 1, 1],
      isCauseConfirmed: false,
      cause: """
        Replicas requeue messages in the order of a map of consumers, and Erlang orders maps of \
        more than 32 keys by hash. On 3.13.7 the bug appeared with 33 consumers and not with 32; \
        no broker with only the fix was run.
        """,
      symptoms: [.atLeastOnce, .replicasAgree, .flaggedRedelivery]),
    KnownBug(
      scenario: "leader-change-while-down",
      title: "Quorum queues leave messages stuck unacked after a leader change",
      links: [], versions: "from 4.3.0; seen on 4.3.6; no fix is known", since: [4, 3],
      isCauseConfirmed: true,
      cause: """
        A consumer whose node is reported down twice is never monitored again. This was shown \
        with the queue's state machine alone; the fix was not run in a cluster.
        """,
      symptoms: [.noOrphans], required: [.noOrphans]),
    KnownBug(
      scenario: "same-leader-again",
      title: "Quorum queue consumers stall when the same leader is re-elected",
      links: ["https://github.com/rabbitmq/rabbitmq-server/commit/9433100ef6"],
      versions: "seen on 3.8.9; the likely fix is in 3.10.0", fixedIn: [3, 10],
      isCauseConfirmed: false,
      cause: """
        A channel resends acks only when it learns of a different leader. This was read from the \
        source; no broker with only that fix was run.
        """,
      symptoms: [.noOrphans], required: [.noOrphans]),
  ]
}
