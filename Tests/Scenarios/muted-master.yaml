name: generated
summary: Every step is skipped, but muted leaders split a mirrored queue.
nodes: 2
partition-handling: autoheal
net-tick: 2s
simulator:
  snapshot-entries: 16
  retained-entries: 4
  append-entries: 8
  snapshot-chunk-bytes: 256
  catalogue-snapshot-entries: 4
  mute-leaders: 1
  background-interval-ms: 800
  strict: 1
  sparse: 1
groups:
  - types: [mirrored]
    workload:
      name: linearizable
      set:
        publish-interval: 2s
        payload-min-bytes: 80
        payload-max-bytes: 4994
        getters-per-node: 2
        get-pause: 2s974ms
        hold: 3s917ms
    traffic: {resend: true, bursts: {interval: 28ms, before: 89ms, after: 23ms}}
    leader: n2
    min-confirmed: 10
load: 18s113ms
extend-load: 52s100ms
claim-liveness: true
steps:
  - when: unsynchronised mirrored
    from: 836ms
    delay: 247ms
    within: 5s836ms
    fault: one-way
    target: n1
    optional: true
  - when: unsynchronised mirrored
    from: 836ms
    delay: 2s610ms
    within: 5s836ms
    fault: heal
    step: 0
    optional: true
  - when: unsynchronised mirrored
    from: 10s477ms
    within: 15s477ms
    fault: kill-host
    target: leader of mirrored
    optional: true
  - when: unsynchronised mirrored
    from: 10s477ms
    delay: 636ms
    within: 15s477ms
    fault: start
    target: step 2
    optional: true
