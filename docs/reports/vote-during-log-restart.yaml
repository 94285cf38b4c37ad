name: vote-during-log-restart
summary: Hold an election while Ra's metadata store shuts down.
groups:
  - types: [quorum]
    workload: {name: queue, set: {publish-interval: 500ms}}
    queues: 4
    leader: n2
    min-confirmed: 1
deadlines: {drain: 20s}
require: [no-orphans]
tail: 8s
steps:
  # Under 5 s: after that the supervisor kills the store, and the replica is restarted.
  - {at: 3s, fault: hold-at-call, target: n1, function: "ra_log_meta:terminate/2", hold-for: 4s}
  - {at: 6s400ms, fault: crash-segment-writer, target: n1}
  - {at: 7s, fault: kill, target: n2}
  - {at: 13s, fault: start, target: n2}
