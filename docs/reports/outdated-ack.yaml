name: outdated-ack
summary: A former leader returns with a longer log and a slow disk, and the new leader is isolated.
queues: 6
workload: {name: queue, set: {publish-interval: 250ms, prefetch: 2, hold: 1s}}
deadlines: {drain: 25s}
steps:
  # Only n1's log grows. n2 lags, so n3 takes over.
  - {at: 4s, fault: cut-clients, target: [n2, n3]}
  - {after: 500ms, fault: cut-link, target: [n1, n2]}
  - {after: 1s, fault: cut-link, target: [n1, n3]}
  - {after: 500ms, fault: reset-links, target: n1}
  - {after: 15s, fault: cut-clients, target: n1}
  - {after: 1s, fault: reset-clients, target: n1}
  - {after: 2s, fault: slow-disk, target: n1, sync-delay: 1s}
  - {after: 1s, fault: heal, step: 1}
  - {after: 0s, fault: heal, step: 2}
  # n3 still counts n1's replaced entries as copies of what it appends now.
  - {after: 8s, fault: heal, step: 6}
  - {after: 1s, fault: heal, step: 0}
  - {after: 100ms, fault: isolate, target: n3}
  - {after: 15s, fault: heal}
