name: generated
summary: A partition heals when n1 has lost only one peer, so no node pauses.
partition-handling: pause_minority
net-tick: 2s
simulator:
  latency-ms: 32
  segment-bytes: 8192
  snapshot-entries: 4
  snapshot-bytes: 64
  retained-entries: 8
  catalogue-snapshot-entries: 16
  stalled-per-mille: 8
  delayed-per-mille: 4
  roll-back-disk: 3
  strict: 1
  sparse: 1
groups:
  - types: [mirrored]
    workload: {name: lock, set: {contenders-per-node: 1, hold: 2s610ms}}
    mirroring: {replicas: 2}
load: 18s584ms
extend-load: 52s100ms
claim-liveness: true
steps:
  - {at: 1s807ms, fault: isolate, target: leader of mirrored, optional: true}
  - {at: 4s239ms, fault: heal, step: 0, optional: true}
  - {at: 4s990ms, fault: isolate, target: n3, optional: true}
  - {at: 7s896ms, fault: heal, step: 2, optional: true}
  - {at: 7s963ms, fault: isolate, target: mirror of mirrored, optional: true}
  - when: node boots
    from: 11s522ms
    delay: 62ms
    within: 16s522ms
    fault: set-mirroring
    mirroring: {replicas: 2, sync: manual}
    optional: true
  - {at: 12s844ms, fault: heal, step: 4, optional: true}
