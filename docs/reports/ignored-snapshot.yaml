name: ignored-snapshot
summary: A former leader returns with uncommitted entries beyond the new leader's snapshot.
queues: 8
workload: {name: queue, set: {publish-interval: 250ms, prefetch: 2, hold: 1ms}}
require: [quorum:progress]
deadlines: {drain: 25s}
steps:
  - {at: 5s, fault: isolate, target: n1}
  - {after: 0s, fault: cut-clients, target: [n2, n3]}
  - {after: 300ms, fault: reset-links, target: n1}
  - {after: 1500ms, fault: checkpoint, target: [n2, n3]}
  - {when: step 3 proved, delay: 0s, within: 60s, fault: reset-clients, target: [n2, n3]}
  - {after: 10s, fault: heal, step: 0}
  - {after: 8s, fault: heal}
