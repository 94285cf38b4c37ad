name: quorum-member-added-again
summary: Remove and add a follower three times, under large messages.
groups:
  - types: [quorum]
    queues: 4
    workload:
      name: queue
      set:
        publish-interval: 150ms
        payload-min-bytes: 65536
        payload-max-bytes: 262144
        prefetch: 20
load: 1m58s
require: ["quorum:clean-logs", "quorum:no-orphans"]
steps:
  - {at: 3s, fault: remove-member, target: n3}
  - {when: step 0 proved, delay: 3s, within: 30s, fault: add-member, target: n3}
  - {when: step 1 proved, within: 1m, fault: remove-member, target: n3}
  - {when: step 2 proved, delay: 3s, within: 1m10s, fault: add-member, target: n3}
  - {when: step 3 proved, within: 1m40s, fault: remove-member, target: n3}
  - {when: step 4 proved, delay: 3s, within: 1m50s, fault: add-member, target: n3}
