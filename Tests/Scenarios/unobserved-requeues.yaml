name: generated
summary: Links fail between two polls, until messages reach the delivery limit.
nodes: 5
partition-handling: autoheal
net-tick: 3s
simulator:
  segment-bytes: 16384
  snapshot-entries: 32
  snapshot-bytes: 64
  retained-entries: 8
  append-entries: 4
  snapshot-chunk-bytes: 4096
  catalogue-snapshot-entries: 4
  mute-leaders: 1
  clock-resets: 1
  strict: 1
  sparse: 1
groups:
  - types: [quorum]
    workload:
      name: queue-churn
      set:
        publish-interval: 5s
        payload-min-bytes: 72
        payload-max-bytes: 989
        prefetch: 0
        get-pause: 4s
        hold: 4s
        queues-per-node: 4
        churn-interval: 1s626ms
        durability: 1
    traffic: {consumers: 1, bursts: {interval: 249ms, before: 15ms, after: 234ms}}
    queue-args: {x-delivery-limit: 1}
    min-confirmed: 1
load: 19s157ms
extend-load: 1m100ms
claim-liveness: true
steps:
  - {at: 341ms, fault: disk-error, target: leader of quorum, optional: true}
  - {at: 3s328ms, fault: pause, target: leader of quorum, optional: true}
  - when: quorum election ends
    from: step 1
    delay: 13ms
    within: 8s328ms
    fault: resume
    target: step 1
    optional: true
  - when: quorum election ends
    from: step 1
    delay: 3ms
    within: 8s328ms
    fault: kill
    target: trigger
    optional: true
  - when: quorum election ends
    from: step 1
    delay: 98ms
    within: 8s328ms
    fault: start
    target: step 3
    optional: true
  - {at: 3s871ms, fault: isolate, target: n2, optional: true}
  - {at: 4s49ms, fault: kill-host, target: step 5, optional: true}
  - {at: 4s563ms, fault: heal, step: 5, optional: true}
  - {at: 5s589ms, fault: heal, step: 0, optional: true}
  - {at: 6s611ms, fault: disk-error, target: leader of quorum, optional: true}
  - {at: 12s612ms, fault: start, target: step 6, optional: true}
  - {at: 12s843ms, fault: heal, step: 9, optional: true}
  - {at: 12s870ms, fault: disk-error, target: leader of quorum, operations: [sync], optional: true}
  - {at: 16s357ms, fault: heal, step: 12, optional: true}
  - {at: 16s415ms, fault: disk-error, target: leader of quorum, operations: [sync], optional: true}
  - {at: 17s157ms, fault: heal, step: 14, optional: true}
