name: crash
summary: The first node stops answering its clients, crashes and restarts.
tail: 6s
steps:
  - {at: 2s, fault: cut-clients, target: n1}
  - {after: 2s, fault: kill, target: n1}
  - {after: 500ms, fault: reset-clients, target: n1}
  - {after: 500ms, fault: heal}
  - {after: 1s, fault: start, target: n1}
