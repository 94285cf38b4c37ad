# For stoat compare --attach-file brokers --faults FILE; try it with --dry-run first.
version: 2
partition-handling: ignore   # the cluster's cluster_partition_handling
timeout: 120s                # for each command
# Commands run in /bin/sh with $STOAT_NODE (rabbit@mq1), $STOAT_HOST (mq1), $STOAT_ADDRESS,
# $STOAT_PEERS (the other addresses) and $STOAT_VHOST. A node can have its own commands too.
commands:
  # Proves that the commands reach this node: it must list a queue that Stoat declares there.
  identify: sudo -n rabbitmqctl -q list_queues --local -p "$STOAT_VHOST" name
  # The stop keeps Restart=on-failure from starting the node again. systemctl kill can exit
  # with 1 although it worked, so the unit's status decides.
  kill: sudo -n systemctl kill -s KILL rabbitmq-server; sudo -n systemctl stop rabbitmq-server && systemctl show -p ExecMainStatus rabbitmq-server | grep -qx ExecMainStatus=9
  stop: sudo -n systemctl stop rabbitmq-server
  # Without reset-failed, systemd ignores a start that comes too soon after several others.
  start: sudo -n systemctl reset-failed rabbitmq-server; sudo -n systemctl start --no-block rabbitmq-server
  pause: sudo -n systemctl kill -s STOP rabbitmq-server
  resume: sudo -n systemctl kill -s CONT rabbitmq-server
  isolate: nftables          # Stoat's own rules, which expire; needs sudo -n nft
nodes:                       # all of them, in the order of the AMQP URIs
  - name: rabbit@mq1
    management: http://192.0.2.11:15672
    ssh: user@192.0.2.11     # without it, commands run on this machine
  - name: rabbit@mq2
    management: http://192.0.2.12:15672
    ssh: user@192.0.2.12
  - name: rabbit@mq3
    management: http://192.0.2.13:15672
    ssh: user@192.0.2.13
    # address: 192.0.2.23    # as its peers see it (default: the host of its AMQP URI)
