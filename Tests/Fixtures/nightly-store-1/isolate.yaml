name: isolate
summary: Isolate the leader.
net-tick: 2s
tail: 1s
steps:
  - {at: 1s, fault: isolate, target: leader}
  - {after: 5s, fault: heal}
