name: stream-stale-iterator
summary: A stream's writer dies while its readers are in the middle of a chunk.
groups:
  - types: [stream]
    workload:
      name: queue
      set: {publish-interval: 2ms, payload-min-bytes: 5000, payload-max-bytes: 5000, hold: 500ms}
load: 8s
require: [clean-logs]
steps:
  - {at: 5s, fault: crash-stream-writer, target: n1}
