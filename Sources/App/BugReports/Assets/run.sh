#!/usr/bin/env bash
# Starts a RabbitMQ cluster, and runs reproduce.py against it. Each node has its own network
# namespace, inside private PID and mount namespaces, so nothing else on this machine is affected.
#
#   RABBITMQ_SBIN=/path/to/rabbitmq/sbin ./run.sh [--control]
#
# It needs Linux, Erlang on the PATH, Python 3.9 or later with pika, nftables, iproute2 and
# util-linux. Run it as root, or as a user who may create user namespaces. PYTHON names another
# interpreter, SCRIPT another script, and OUT a new directory for the logs.
#
# Exit codes: 0 the bug did not show, 1 it did, 2 the steps could not be carried out.
set -euo pipefail
nodes=(n1 n2 n3)

if [[ $$ != 1 || ${1:-} != --inside ]]; then
  trap 'exit 2' ERR
  # The nodes start in another directory, and must not fall back to a server on the PATH.
  sbin=$(realpath -m "${RABBITMQ_SBIN:-/usr/lib/rabbitmq/bin}")
  if [[ ! -x $sbin/rabbitmq-server ]]; then
    echo "run.sh: there is no rabbitmq-server in $sbin; set RABBITMQ_SBIN" >&2 && exit 2
  fi
  OUT=${OUT:-$(mktemp -d)}
  mkdir -p "$OUT"
  OUT=$(realpath "$OUT")
  mkdir "$OUT/log" "$OUT/data"
  cp "$(dirname "$0")"/{rabbitmq.conf,advanced.config,enabled_plugins} "$OUT"
  cp "${SCRIPT:-$(dirname "$0")/reproduce.py}" "$OUT/reproduce.py"
  if grep -q stoat_failpoint "$OUT/reproduce.py"; then
    cp "$(dirname "$0")/stoat_failpoint.erl" "$OUT"
  fi
  export OUT PATH=$sbin:$PATH:/usr/sbin:/sbin
  namespaces=(--net --pid --fork --kill-child --mount-proc)
  ((EUID == 0)) || namespaces+=(--map-root-user)
  status=0
  unshare "${namespaces[@]}" bash "$0" --inside "$@" 2>&1 | tee "$OUT/output.txt" || status=2
  rm -rf "$OUT/data"
  echo "The logs are in $OUT."
  if grep -q '^BUG: ' "$OUT/output.txt"; then exit 1; fi
  exit "$status"
fi

shift
trap 'exit 2' INT TERM
for program in erl nft ip nsenter; do
  command -v "$program" >/dev/null || { echo "run.sh: $program is not on the PATH" && exit 2; }
done
python=$(command -v "${PYTHON:-python3}")
"$python" -c 'import pika; print("pika", pika.__version__)'

mount -t tmpfs none /run
mkdir /run/bin /run/cluster
mount --bind "$OUT" /run/cluster
cd /run/cluster
export HOME=$PWD PATH=/run/bin:$PATH LANG=C.UTF-8 TZ=UTC
export RABBITMQ_CONFIG_FILE=$PWD/rabbitmq.conf RABBITMQ_ADVANCED_CONFIG_FILE=$PWD/advanced.config
export RABBITMQ_ENABLED_PLUGINS_FILE=$PWD/enabled_plugins
export RABBITMQ_MNESIA_BASE=$PWD/data RABBITMQ_LOG_BASE=$PWD/log
export RABBITMQ_CONF_ENV_FILE=/dev/null RABBITMQ_CONFIG_FILES=/dev/null
# All nodes share the cores, so they must not bind their schedulers to the same ones.
export RABBITMQ_SCHEDULER_BIND_TYPE=u
# A script with failpoints comes with their module.
if compgen -G '*.erl' >/dev/null; then
  erl -make
  # With one scheduler, a caller is suspended as soon as it yields.
  export RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="-pa $PWD +S 1:1"
fi
(umask 077 && echo reproduction >.erlang.cookie)

cat >/run/bin/on <<'END'
#!/bin/sh
# on HOSTS COMMAND: runs a shell command on each of these nodes, or on "client".
for host in $1; do
  export RABBITMQ_NODENAME="rabbit@$host" RABBITMQ_PID_FILE="/run/cluster/$host.pid"
  nsenter --net="/run/netns/$host" unshare --uts sh -c "hostname $host; $2" || exit
done
END
chmod +x /run/bin/on

# A host drops the packets from the addresses in "dropped", and resets its connections to those in
# "rejected" when they next send.
cat >faults.nft <<'END'
table ip faults {
  set dropped { type ipv4_addr; }
  set rejected { type ipv4_addr; }
  chain input { type filter hook input priority 0; iifname != lo ip saddr @dropped drop; }
  chain output {
    type filter hook output priority 0
    ip daddr @rejected meta l4proto tcp reject with tcp reset
  }
}
END

printf '127.0.0.1 localhost\n192.0.2.100 client\n' >hosts
for node in "${nodes[@]}"; do echo "192.0.2.${node#n} $node" >>hosts; done
mount --bind hosts /etc/hosts
ip netns attach client $$
ip link set lo up
ip link add switch up type bridge
ip address add 192.0.2.100/24 dev switch
nft -f faults.nft

for node in "${nodes[@]}"; do
  ip netns add "$node"
  ip link add "to-$node" up master switch type veth peer name eth0 netns "$node"
  on "$node" "ip link set lo up && ip link set eth0 up && nft -f faults.nft"
  on "$node" "ip address add 192.0.2.${node#n}/24 dev eth0"
  on "$node" "rabbitmq-server >log/$node.out 2>&1 &"
done
for node in "${nodes[@]}"; do
  if ! timeout 180 sh -c "until grep -q 'completed with' log/$node.out; do sleep 0.5; done"; then
    tail "log/$node.out" && exit 2
  fi
done
for node in "${nodes[@]:1}"; do
  on "$node" "rabbitmqctl -q stop_app && rabbitmqctl -q join_cluster rabbit@n1"
  on "$node" "rabbitmqctl start_app >/dev/null"
done
on n1 "rabbitmq-diagnostics status" >status.txt
grep -E '^(RabbitMQ version|Erlang configuration)' status.txt
"$python" -u reproduce.py "$@"
