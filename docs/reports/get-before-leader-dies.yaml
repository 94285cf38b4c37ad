name: get-before-leader-dies
summary: Kill the leader once while clients on its node poll with basic.get.
# A race: a basic.get from n1 must be replicated, but not yet applied on the next leader.
groups:
  - types: [quorum]
    queues: 6
    leader: n1
    workload:
      name: push-poll
      set: {publish-interval: 20ms, getters-per-node: 2, get-pause: 1ms, hold: 20ms}
    min-confirmed: 10
tail: 15s
steps:
  - {at: 6s, fault: kill, target: n1}
  - {after: 6s, fault: start, target: step 0}
