name: kill-consumer
summary: The consumer is killed twice.
tail: 4s
steps:
  - {at: 2s500ms, fault: kill-program, program: 2, downtime: 1s}
  - {after: 3s, fault: kill-program, program: 2, downtime: 1s}
