name: operations
summary: The triggers of broker operations, an inline advanced.config and an operator policy.
advanced-config: |
  [{rabbit, [{quorum_commands_soft_limit, 64}]}].
groups:
  - {types: [mirrored, quorum], operator-policy: {max-length: 5000}}
steps:
  - {when: mirror sync starts, within: 9s, fault: reset-clients, target: trigger}
  - {when: snapshot transfer starts, within: 9s, fault: reset-clients, target: trigger}
  - {when: membership changes, within: 9s, fault: reset-clients, target: trigger}
  - {when: dead letter sent, within: 9s, fault: reset-clients, target: trigger}
