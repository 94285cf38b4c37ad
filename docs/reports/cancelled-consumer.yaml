name: cancelled-consumer
summary: Kill a follower's node while its cancelled consumers still hold messages.
queues: 3
workload:
  name: consumer-churn
  set:
    publish-interval: 250ms
    prefetch: 2
    hold: 2s
    lifetime: 500ms
    cancel-per-mille: 1000
    close-channel-per-mille: 0
    close-connection-per-mille: 0
    drop-connection-per-mille: 0
deadlines: {drain: 60s}
tail: 5s
steps:
  - {at: 8s, fault: kill, target: n2}
  - {after: 2s, fault: start, target: n2}
