name: restart-during-delete
summary: Restart nodes while quorum queues are deleted.
net-tick: 4s
rabbitmq-conf: |
  raft.segment_max_entries = 441
  raft.snapshot_chunk_size = 8751
  raft.wal_max_batch_size = 57
  raft.wal_max_size_bytes = 299000
groups:
  - id: 8
    types: [quorum]
    workload:
      name: requeue
      set:
        publish-interval: 300ms
        payload-max-bytes: 39831
        consumers-per-node: 22
        prefetch: 11
        hold: 4s
        nacked-per-mille: 43
        rejected-per-mille: 32
        dropped-per-mille: 29
    traffic: {bursts: {interval: 208ms, before: 220ms, after: 684ms}}
    queue-args: {x-delivery-limit: 1000000000}
    leader: n3
    min-confirmed: 10
  - id: 9
    types: [quorum]
    workload:
      name: tasks
      set:
        publish-interval: 3s
        payload-min-bytes: 74
        payload-max-bytes: 732
        consumers-per-node: 1
        prefetch: 512
        hold: 982ms
        channels-per-connection: 8
    traffic: {bursts: {interval: 198ms, before: 176ms, after: 88ms}}
    leader: n2
    min-confirmed: 10
  - id: 10
    types: [quorum]
    workload:
      name: queue-churn
      set:
        publish-interval: 3s
        payload-min-bytes: 40
        payload-max-bytes: 70
        consumers-per-node: 3
        prefetch: 512
        get-pause: 4s
        hold: 6ms
        queues-per-node: 5
        churn-interval: 4s
        messages-per-queue: 1
    traffic: {bursts: {interval: 34ms, before: 80ms, after: 284ms}}
    leader: n3
    min-confirmed: 10
load: 1m14s218ms
extend-load: 1m28s
require: ["quorum:clean-logs"]
claim-liveness: true
steps:
  - {at: 11s685ms, fault: kill-host, target: leader of quorum, optional: true}
  - {at: 12s352ms, fault: start, target: step 0, optional: true}
  - when: node boots
    from: 13s780ms
    delay: 293ms
    within: 20s780ms
    fault: kill-host
    target: trigger
    optional: true
  - when: node boots
    from: 13s780ms
    delay: 769ms
    within: 20s780ms
    fault: start
    target: step 2
    optional: true
  - {at: 15s342ms, fault: kill-host, target: leader of quorum, optional: true}
  - {at: 19s459ms, fault: one-way, target: n3, optional: true}
  - {at: 20s764ms, fault: heal, step: 5, optional: true}
  - {at: 21s148ms, fault: drain, target: n1, optional: true}
