name: stream-small-segments
summary: Readers follow a stream whose segments are smaller than their read-ahead buffer.
groups: [{types: [stream], queues: 3, workload: {name: consumer-churn, set: {publish-interval: 500ms}}}]
queue-args: {x-stream-max-segment-size-bytes: 3072}
require: [clean-logs]
deadlines: {drain: 20s}
load: 25s
steps: []
