name: stream-replica-after-power-loss
summary: A stream's leader loses power after it has begun new segments.
groups: [{types: [stream]}]
queue-args: {x-stream-max-segment-size-bytes: 100000}
deadlines: {drain: 30s}
tail: 5s
steps:
  - {at: 5s, fault: power-loss, target: n1}
  - {after: 1s, fault: start, target: step 0}
