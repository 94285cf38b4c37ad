name: exclusive-deleted-on-node-up
summary: A node reconnects before the partition of another is detected.
groups: [{types: [quorum], workload: {name: routing}}]
require: [clean-logs]
tail: 10s
steps:
  - {at: 3s, fault: isolate, target: n2}
  - {after: 1s, fault: reset-links, target: n3}
  - {after: 7s, fault: heal}
