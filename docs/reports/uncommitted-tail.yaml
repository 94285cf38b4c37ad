name: uncommitted-tail
summary: A leader behind slow links loses its host, and comes back with entries that nobody else has.
workload: {name: queue, set: {publish-interval: 15ms}}
tail: 12s
steps:
  - {at: 4s..5s, fault: slow-links, target: leader, conditions: {delay: 1s}}
  - {after: 4s, fault: kill-host, target: step 0}
  - {after: 11s, fault: heal, step: 0}
  - {after: 1s, fault: start, target: step 0}
