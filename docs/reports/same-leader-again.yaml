name: same-leader-again
summary: While one node is down the leader is killed, comes back and leads again.
queues: 5
workload: {name: queue, set: {publish-interval: 300ms, prefetch: 3, hold: 1500ms}}
tail: 5s
steps:
  - {at: 4s..5s, fault: kill, target: n3}
  - {after: 4s, fault: kill, target: leader}
  - {after: 4s, fault: start, target: step 1}
  - {when: step 2 proved, delay: 5s, within: 80s, fault: start, target: step 0}
