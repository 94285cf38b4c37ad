name: timer-without-log-writer
summary: Let a message expire while Ra's log writer is down.
nodes: 1
groups:
  - types: [quorum]
    workload: {name: queue, set: {publish-interval: 1s, hold: 4s, prefetch: 1}}
    queue-args: {x-message-ttl: 700}
    queues: 12
    min-confirmed: 1
require: [clean-logs]
deadlines: {drain: 15s}
tail: 4s
steps:
  # The supervisor restarts both writers, and is held between the two.
  - {at: 3s, fault: hold-at-call, target: n1, function: "ra_log_segment_writer:start_link/1", hold-for: 1s}
  - {at: 6s400ms, fault: crash-segment-writer, target: n1}
