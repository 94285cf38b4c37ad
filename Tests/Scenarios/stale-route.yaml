name: generated
summary: A channel closes while its publishes wait for a mirror that is then promoted.
partition-handling: ignore
net-tick: 2s
simulator:
  latency-ms: 8
  snapshot-entries: 8
  snapshot-bytes: 2048
  retained-entries: 4
  append-entries: 2
  snapshot-chunk-bytes: 1024
  catalogue-snapshot-entries: 16
  clock-drift-per-mille: 4
  lose-disk: 3
  strict: 1
  sparse: 1
groups:
  - types: [mirrored]
    workload:
      name: push-poll
      set:
        publish-interval: 3s
        payload-min-bytes: 509
        payload-max-bytes: 711
        prefetch: 0
        get-pause: 4s
        hold: 4s
    traffic: {consumers: 1, bursts: {interval: 35ms, before: 30ms, after: 17ms}}
    mirroring: {replicas: 2}
    leader: n2
    min-confirmed: 10
load: 21s776ms
extend-load: 52s100ms
claim-liveness: true
steps:
  - {at: 946ms, fault: pause, target: mirror of mirrored, optional: true}
  - when: leader change of mirrored
    from: step 0
    within: 7s119ms
    fault: power-loss
    target: [leader of mirrored, mirror of mirrored]
    unsynced: tear
    optional: true
  - when: leader change of mirrored
    from: step 0
    delay: 1s266ms
    within: 7s119ms
    fault: start
    target: step 1
    optional: true
  - {at: 2s569ms, fault: power-loss, target: leader of mirrored, optional: true}
  - when: node boots
    from: step 3
    delay: 20ms
    within: 11s178ms
    fault: kill
    target: leader of mirrored
    optional: true
  - when: node boots
    from: step 3
    delay: 2s107ms
    within: 11s178ms
    fault: start
    target: step 4
    optional: true
  - when: node boots
    from: step 4
    within: 11s178ms
    fault: pause
    target: trigger
    optional: true
  - when: node boots
    from: step 4
    delay: 2ms
    within: 11s178ms
    fault: resume
    target: step 6
    optional: true
  - {at: 2s959ms, fault: reset-clients, target: all, optional: true}
  - {at: 4s119ms, fault: resume, target: step 0, optional: true}
  - {at: 4s497ms, fault: kill-host, target: n1, optional: true}
  - when: step 10 proved
    delay: 221ms
    within: 12s106ms
    fault: bridge
    target: mirror of mirrored
    optional: true
  - {when: step 10 proved, delay: 3s91ms, within: 12s106ms, fault: heal, step: 11, optional: true}
  - when: node boots
    from: step 11
    delay: 55ms
    within: 12s106ms
    fault: kill
    target: trigger
    optional: true
  - when: node boots
    from: step 11
    delay: 80ms
    within: 12s106ms
    fault: start
    target: step 13
    optional: true
  - when: node boots
    from: step 13
    delay: 7ms
    within: 12s106ms
    fault: kill-host
    target: n2
    optional: true
  - when: node boots
    from: step 13
    delay: 370ms
    within: 12s106ms
    fault: start
    target: step 15
    optional: true
  - {at: 4s890ms, fault: power-loss, target: all, optional: true}
  - {at: 4s966ms, fault: start, target: step 17, optional: true}
  - {at: 5s836ms, fault: power-loss, target: leader of mirrored, unsynced: tear, optional: true}
  - {at: 7s106ms, fault: start, target: step 10, optional: true}
  - {at: 7s178ms, fault: start, target: step 3, optional: true}
  - {at: 9s182ms, fault: pause, target: n2, optional: true}
  - when: leader change of mirrored
    from: step 22
    delay: 4ms
    within: 15s810ms
    fault: kill-host
    target: n1
    optional: true
  - when: leader change of mirrored
    from: step 22
    delay: 2s30ms
    within: 15s810ms
    fault: start
    target: step 23
    optional: true
  - when: node boots
    from: step 23
    within: 15s810ms
    fault: power-loss
    target: leader of mirrored
    unsynced: tear
    optional: true
  - when: node boots
    from: step 23
    delay: 90ms
    within: 15s810ms
    fault: start
    target: step 25
    optional: true
  - when: 2 unconfirmed in mirrored
    from: 11s356ms
    delay: 28ms
    within: 16s356ms
    fault: kill-host
    target: mirror of mirrored
    optional: true
  - when: 2 unconfirmed in mirrored
    from: 11s356ms
    delay: 3s420ms
    within: 16s356ms
    fault: start
    target: step 27
    optional: true
  - {at: 11s422ms, fault: start, target: step 19, optional: true}
  - {at: 11s810ms, fault: resume, target: step 22, optional: true}
