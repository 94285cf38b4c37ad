name: replica-after-delete
summary: Lose the majority while quorum queues are deleted, then bring back an old replica.
groups:
  - types: [quorum]
    queues: 3
    workload:
      name: queue-churn
      set: {publish-interval: 2s, queues-per-node: 2, churn-interval: 12s, messages-per-queue: 1}
    min-confirmed: 1
tail: 10s
require: [quorum:clean-logs]
steps:
  - {at: 9s, fault: kill, target: n3}
  # The deletions begin at about 13 s, and wait 5 s for n3.
  - {at: 16s, fault: kill, target: n1}
  # Clients would repeat the deletions.
  - {after: 6s, fault: cut-clients, target: n2}
  - {after: 2s, fault: kill, target: n2}
  - {after: 1s, fault: start, target: [n1, n2]}
  # The new replicas need a later term than the old one has.
  - {after: 35s, fault: kill, target: [n1, n2]}
  - {after: 1s, fault: start, target: [n1, n2]}
  - {after: 20s, fault: start, target: n3}
  - {after: 35s, fault: heal, step: 2}
