# shellcheck shell=bash disable=SC2154 # The other parts set files and value.

# ---- The commands of the steps
#
# Each can be repeated after an interruption. CLUSTER is old or new. QUEUES is a virtual host
# followed by names of queues, or several such batches with '' between them. A PARAMETER is
# a component, a virtual host and a name.

# require_cluster CLUSTER COUNT VERSION: all its nodes run, without a partition or an alarm.
require_cluster() { ask "$1" preflight cluster "${@:2}"; }

# require_plugins CLUSTER PLUGIN...
require_plugins() { ask "$1" preflight plugins "${@:2}"; }

# require_export FILE: the old cluster has these queues, policies and shovels. Prints the backlog.
require_export() {
  read_file "$1"
  ask old preflight export "$json"
}

# require_unchanged: only this script has changed them since, and there is no alarm.
require_unchanged() { ask old preflight unchanged; }

# require_headroom all|limited QUEUES: there is room for the holding queues of each batch, either
# for all its queues or for those that may reach a length limit.
require_headroom() { ask old preflight headroom "$@"; }

# require_safe_pause QUEUES: no queue would lose messages through the pause or the conversion.
require_safe_pause() { ask old hazards check "$@"; }

# name_bystanders QUEUES: prints the queues outside a batch that its pause can expire or overflow.
name_bystanders() { ask old hazards bystanders "$@"; }

# verify_queues CLUSTER: each has the expected type, arguments, effective policy and bindings, and
# none has overflowed. The old cluster is verified after every step.
verify_queues() { ask "$1" progress verify step; }

# set_policies SET FILE PARAMETER...: sets the policies of the file, and removes the named ones.
set_policies() {
  read_file "$2"
  ask old parameters set_policies "$1" "$json" "${@:3}"
}

# allow_redeclaration FILE: clients may declare a quorum queue as they declared the classic one.
allow_redeclaration() {
  read_file "$1"
  ask old parameters allow_redeclaration "$json"
}

# clear_parameters SET PARAMETER...: saves your shovels or upstreams as SET, and removes them.
clear_parameters() { ask old parameters clear "$@"; }

# restore_parameters SET: undoes set_policies or clear_parameters.
restore_parameters() { ask old parameters restore "$1"; }

# create_holding_queues QUEUES: migration.backlog.NAME and migration.incoming.NAME.
create_holding_queues() { ask old holding create "$@"; }

# guard_limits QUEUES: once its consumers stop, a queue with a length limit is emptied into its
# holding queue, so that it cannot overflow. No queue expires for lack of use.
guard_limits() { ask old holding guard "$@"; }

# await_pause CLUSTER QUEUES: they have no consumers. Diverts those that have a guard.
await_pause() { ask "$1" holding await_pause "${@:2}"; }

# divert_bindings QUEUES: their bindings lead to the holding queues, as do those added later.
divert_bindings() { ask old holding divert "$@"; }

# empty_queues QUEUES: moves their messages to the holding queues, and compares the counts.
empty_queues() { while_waiting=replace_stalled_replicas ask old holding empty "$@"; }

# replace_queues FILE QUEUES: once all are empty and unused, replaces those that the file defines.
replace_queues() {
  read_file "$1"
  while_waiting=replace_stalled_replicas ask old replacement replace "$json" "${@:2}"
}

# refill_queues QUEUES: starts to move their messages back, and waits until few are left.
refill_queues() { while_waiting=replace_stalled_replicas ask old holding refill "$@"; }

# stop_transfers CLUSTER QUEUES: what has not moved stays in its source.
stop_transfers() { ask "$1" transfers stop "${@:2}"; }

# restore_queues QUEUES: they get their messages and their bindings back.
restore_queues() { while_waiting=replace_stalled_replicas ask old holding rebind "$@"; }

# release_queues QUEUES: restores them, and deletes their holding queues.
release_queues() { while_waiting=replace_stalled_replicas ask old holding delete "$@"; }

# replace_stalled_replicas: repairs what a partition can do to a quorum queue before 4.0.7.
replace_stalled_replicas() { while_waiting='' ask old replicas replace_stalled; }

# ---- The commands of an upgrade

# check_boot note|stop VERSION POLICY_KEY... '' CONF_KEY...: looks for these keys, which the version
# refuses, in each node's configuration and in the definitions that it loads at boot.
check_boot() { ask old upgrade check_boot "$@"; }

# name_retry_queues FILE: prints the queues that, once converted, can lose dead letters in a restart.
name_retry_queues() {
  read_file "$1"
  ask old hazards retry_queues "$json"
}

# show_node_order: MIGRATE_NODES names each node once, or is not set.
show_node_order() { ask old upgrade check_order "${MIGRATE_NODES:-}"; }

# find_node NUMBER VERSION: sets $node to the node that has this turn in the upgrade.
find_node() {
  ask old upgrade choose_node "$@" "${MIGRATE_NODES:-}"
  # shellcheck disable=SC2034 # The steps use it.
  node=$value
}

# prepare_stop NODE: synchronises all mirrors, and checks that the node can stop without a loss.
prepare_stop() { ask old upgrade prepare_stop "$1"; }

# require_drained NODE
require_drained() { ask old upgrade drained "$1"; }

# require_upgraded NODE VERSION: all queue members run again, and all mirrors are synchronised.
require_upgraded() { ask old upgrade upgraded "$@"; }

# require_feature_flags: every stable feature flag is enabled.
require_feature_flags() { ask old upgrade feature_flags; }

# ---- The commands for two clusters

# require_rights QUEUES: the user of OLD_URI may move their messages in both directions.
require_rights() { ask old blue_green check_rights "$@"; }

# require_new_cluster QUEUES: it reaches the old one through OLD_URI, and has room for the backlog.
require_new_cluster() {
  ask old blue_green summarize "$@"
  ask new blue_green check_new "$value"
}

# require_unused FILE: its virtual hosts in the new cluster have no other queues, policies or
# messages.
require_unused() {
  read_file "$1"
  ask new blue_green require_unused "$json"
}

# import_definitions FILE: the new cluster gets the file, and the users of the old one.
import_definitions() {
  read_file "$1"
  ask old blue_green describe
  ask new blue_green import "$value" "$json"
}

# copy_routes FROM TO VHOST...: adds the exchanges and bindings that only the first cluster has.
copy_routes() {
  ask "$1" routes list "${@:3}"
  ask "$2" routes copy "$value"
}

# copy_late_routes FROM TO VHOST...: the same after the publishers have moved, which is reported.
copy_late_routes() {
  ask "$1" routes list "${@:3}"
  ask "$2" routes copy_late "$value"
}

# require_same_bindings VHOST...: the old cluster has each binding that the new one has.
require_same_bindings() {
  ask new routes subscriptions "$@"
  ask old routes require_present "$value"
}

# save_parameters SET PARAMETER...: saves your shovels or upstreams as SET, and leaves them running.
save_parameters() { ask old parameters save "$@"; }

# install_parameters SET [VHOST NAME KEY LOCAL_VHOST...]: sets them in the new cluster. Where the
# URI under KEY names a host, it is replaced by one for LOCAL_VHOST in that cluster.
install_parameters() {
  ask old parameters saved "$1"
  ask new parameters install "$value" "${@:2}"
}

# uninstall_parameters PARAMETER...
uninstall_parameters() { ask new parameters remove "$@"; }

# start_carrying QUEUES: moves their messages to the new cluster, now and as they arrive.
start_carrying() {
  ask old blue_green view "$@"
  ask new blue_green carry "$value"
}

# await_carried MOST QUEUES: their backlog has moved, and at most so many messages are left in each.
await_carried() {
  local deadline=$((SECONDS + timeout)) quiet_until=$((SECONDS + 10))
  while true; do
    ask old blue_green view "${@:2}"
    patience=0 attempt new blue_green await_carried "$value" "$1"
    [[ $answer != ok ]] || return 0
    [[ $answer == wait ]] || die "await_carried failed: $value"
    ((SECONDS < deadline)) || die "await_carried timed out: $value"
    if ((SECONDS >= quiet_until)); then
      say "waiting: $value"
      replace_stalled_replicas
      quiet_until=$((SECONDS + 10))
    fi
    sleep 0.5
  done
}

# finish_carrying QUEUES: waits until the old cluster has none of their messages, ends the
# transfers, compares the counts, and deletes their holding queues.
finish_carrying() {
  await_carried 0 "$@"
  require_empty "$@"
  ask old blue_green view "$@"
  ask new blue_green finish "$value"
  ask old blue_green retire "$@"
}

# require_empty QUEUES: in the old cluster, unacked messages and holding queues included.
require_empty() { ask old blue_green await_empty "$@"; }

# recreate_queues QUEUES: those of the old cluster that have expired.
recreate_queues() { ask old blue_green recreate "$@"; }

# return_messages QUEUES: moves their messages from the new cluster to holding queues in the old
# one. It repeats, because a dead letter may reach a queue that was empty.
return_messages() {
  local filled
  while true; do
    ask new blue_green list_filled "$@"
    [[ -n $value ]] || return 0
    mapfile -t filled <<<"$value"
    ask old blue_green prepare_return "${filled[@]}"
    ask new blue_green return "$value"
    ask old blue_green view "${filled[@]}"
    ask new blue_green finish "$value"
  done
}

# await_no_clients CLUSTER VHOST...: only this script is connected.
await_no_clients() { ask "$1" blue_green await_no_clients "${@:2}"; }

# require_nothing_left CLUSTER [VHOST...]: no queue that the script does not move has messages.
require_nothing_left() { ask "$1" blue_green require_nothing_left "$@"; }

# leave_new_cluster: the script stops watching its queues.
leave_new_cluster() { ask new blue_green unwatch; }
