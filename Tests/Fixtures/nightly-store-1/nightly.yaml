budget: 10m
seeds: 1
jobs: 3
keep-nights: 14
options:
  system: embedded
  kinds: quorum
  plant-bug: M1
  no-control: true
matrix:
  scenario: [isolate.yaml]
accepted:
  - queue-type: quorum
    guarantee: replicas-agree
    scenario: isolate.yaml
    reason: The bug is planted.
    expires: 2030-01-01
