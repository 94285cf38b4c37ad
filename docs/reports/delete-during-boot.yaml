name: delete-during-boot
summary: Restart a follower three times while other nodes delete quorum queues.
# A race: a forced delete must reach n1 after its WAL has recovered and before its queues have.
groups:
  - types: [quorum]
    queues: 5
    leader: n2
    workload:
      name: queue-churn
      set: {publish-interval: 500ms, queues-per-node: 6, churn-interval: 1s500ms, messages-per-queue: 1}
    min-confirmed: 10
tail: 10s
steps:
  - {at: 10s, fault: kill, target: n1}
  - {after: 1s, fault: start, target: step 0}
  - {after: 14s, fault: kill, target: n1}
  - {after: 2500ms, fault: start, target: step 2}
  - {after: 14s, fault: kill, target: n1}
  - {after: 4s, fault: start, target: step 4}
