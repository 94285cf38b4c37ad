name: publisher-after-same-leader
summary: A leader loses power soon after its publishers have begun, and is elected again.
groups: [{types: [quorum], queues: 8, workload: {name: queue, set: {publish-interval: 1s}}}]
require: [progress]
steps:
  - {at: 3s, fault: power-loss, target: [n1, n2]}
  - {after: 4s, fault: start, target: n1}
  - {after: 8s, fault: start, target: n2}
