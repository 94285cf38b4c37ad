# shellcheck shell=bash disable=SC2034,SC2154 # The steps and the commands are in other parts.

# ---- Running, resuming and undoing the steps
#
# The position is empty, or "begun STEP", "done STEP" or "undoing STEP". All earlier steps are done.

usage() {
  cat <<'END'
usage: migrate.sh --check                       check the cluster, and change nothing
       migrate.sh [--until STEP] [--confirm]    run the remaining steps
       migrate.sh --back [--confirm]            undo the steps, the last one first
       migrate.sh --list                        show the steps and which are done
       migrate.sh --clean-up                    remove the progress, rollback data and modules

The script stops at the first failed check. Run it again to resume. When a step needs an operator,
it asks on the terminal; without one it exits with 3, and --confirm then says that it is done.

Options for when the script has stopped:
  --accept         go on despite the findings at which the last run stopped
  --overflow VHOST QUEUE
                   do not wait for room in this queue; its length limit may then drop messages
  --unlock         take the lock from a script that has died on another machine

Environment:
  OLD, NEW         what to put before rabbitmqctl to reach the old and the new cluster, such as
                   "ssh mq1 sudo" or "kubectl exec -i mq-0 --" (default: nothing)
  OLD_URI          for blue-green: AMQP URIs without a virtual host, separated by commas, with which
                   the new cluster reaches the old one
  MIGRATE_ACCEPT_STATUS
                   the exit code for a stop that --accept overrides (default: 1)
  MIGRATE_HOOK     a program that does the operator's actions; runbook.md lists its arguments
  MIGRATE_IGNORE   a virtual host that the export does not have, and that you leave as it is
  MIGRATE_NODES    the names of all nodes, in the order of their upgrade (default: alphabetical)
  MIGRATE_STATE    the directory for a copy of the output (default: ./state)
  MIGRATE_TIMEOUT  how many seconds a check may wait (default: 3600)
END
}

# operator TEXT ACTION [ARGUMENT...]: something that RabbitMQ's tools cannot do.
operator() {
  local text=$1 reply argument
  shift
  store_position
  if [[ -n ${MIGRATE_HOOK:-} ]]; then
    "$MIGRATE_HOOK" "$@" || die "the hook failed: $1"
    return
  fi
  say "$text"
  for argument in "${@:2}"; do say "  $argument"; done
  if ((confirmed)) && [[ $asked == "$position: $*" ]]; then
    asked=''
    ask old progress set_asked ''
  elif [[ -t 0 ]]; then
    read -r -p 'Type "done" when you have done this: ' reply || true
    [[ $reply == "done" ]] || die "stopped; run the script again to resume"
  else
    # Only an action that has been shown can be confirmed.
    ask old progress set_asked "$position: $*"
    say "When you have done this, run the script again with --confirm."
    exit 3
  fi
}

# part PART STEP: runs the title, before, do, check, undo or restart of a step.
part() { "$1_${2//-/_}"; }

has_part() { declare -F "$1_${2//-/_}" >/dev/null; }

# index_of STEP: prints its place in the steps, or -1.
index_of() {
  local index
  for ((index = ${#steps[@]} - 1; index >= 0; index--)); do
    [[ ${steps[index]} != "$1" ]] || break
  done
  echo "$index"
}

announce() {
  say "== $1 $2: $(part title "$2")"
  [[ -z ${MIGRATE_HOOK:-} ]] || "$MIGRATE_HOOK" "$@" || die "the hook failed: $*"
}

# verify_step step|undo POSITION: verifies the old cluster, and then moves to the position.
verify_step() {
  ask old progress complete "$@"
  position=$2 stored_position=$2
}

run_steps() {
  local step=${position#* } first last index
  # The way back may have resumed clients that an earlier step has to pause again.
  if [[ $position == undoing* ]] && has_part restart "$step"; then step=$(part restart "$step"); fi
  first=$(index_of "$step")
  last=$(index_of "$last_step")
  [[ $position == begun* || $position == undoing* ]] || first=$((first + 1))
  if ((first == ${#steps[@]})); then
    # A forgotten publisher may have reached the old cluster since.
    if uses_new_cluster; then first=$((first - 1)); else verify_queues old; fi
  fi
  for ((index = first; index <= last; index++)); do
    step=${steps[index]}
    announce step "$step"
    # Until this part has passed, the step has not begun, so the others can still be undone.
    if [[ $position == done* ]] && has_part before "$step"; then part before "$step"; fi
    position="begun $step"
    part "do" "$step"
    part check "$step"
    verify_step step "done $step"
  done
  print_account
  require_no_differences
  say "Done up to $last_step."
}

undo_steps() {
  local index step next
  index=$(index_of "${position#* }")
  if ((index < 0)); then
    remove_progress
    say "This cluster has no step to undo."
    return
  fi
  has_part undo "${steps[index]}" || die "no rollback is possible after the step ${steps[index]}"
  position="undoing ${steps[index]}"
  for (( ; index >= 0; index--)); do
    step=${steps[index]} next=''
    has_part undo "$step" || break
    if ((index > 0)); then
      next="done ${steps[index - 1]}"
      ! has_part undo "${steps[index - 1]}" || next="undoing ${steps[index - 1]}"
    fi
    announce undo "$step"
    part undo "$step"
    verify_step undo "$next"
  done
  print_account
  # Nothing that the operator has accepted applies to the next attempt.
  [[ -n $position ]] || remove_progress
  require_no_differences
  say "All steps${position:+ after ${position#* }} are undone."
}

# Whether messages may have moved to a second cluster.
uses_new_cluster() {
  local first
  first=$(index_of consume)
  ((first >= 0 && ($(index_of "${position#* }") >= first || first_index >= first)))
}

# Sets $differences.
print_account() {
  ask old account print
  differences=$value
  if uses_new_cluster; then
    ask new account print
    differences=$((differences + value))
  fi
}

require_no_differences() {
  ((differences == 0)) ||
    die "the steps have run, but messages may be lost; see \"unexplained\" above"
}

list_steps() {
  local index reached mark
  patience=0 attempt old progress show
  if [[ $answer == ok ]]; then read_progress; else say "The progress is unknown: $value" >&2; fi
  reached=$(index_of "${position#* }")
  for index in "${!steps[@]}"; do
    if [[ $answer != ok ]]; then
      mark='?'
    elif ((index > reached)); then
      mark=to-do
    elif ((index == reached)) && [[ $position != done* ]]; then
      mark=begun
    else
      mark="done"
    fi
    printf '%-6s %-18s %s\n' "$mark" "${steps[index]}" "$(part title "${steps[index]}")"
  done
}

check_only() {
  timeout=0
  ask old progress show
  read_progress
  [[ -z $position ]] || say "The migration is at: $position"
  # The versions of the nodes change in an upgrade, so only the first step can require one.
  if ((first_index < 1)); then check_check; else require_export expected.json; fi
  if has_part check build; then
    if [[ ${NEW:-} == "${OLD:-}" || -z $old_uri ]]; then
      say "The new cluster was not checked. Once it exists, set NEW and OLD_URI and check again."
    else
      check_build
    fi
  fi
  say "The check has passed. Nothing was changed."
}

remove_progress() {
  ! uses_new_cluster || ask new progress clean_up
  ask old progress clean_up
  has_lock=0
  evaluate old unload '' >/dev/null
  [[ ${NEW:-} == "${OLD:-}" ]] || evaluate new unload '' >/dev/null
}

clean_up() {
  ! uses_new_cluster || [[ $position == "done ${steps[-1]}" ]] ||
    die "finish or undo the steps first"
  remove_progress
  say "The progress is removed."
}

read_progress() {
  local lines
  mapfile -t lines <<<"$value"
  holder=${lines[0]:-} position=${lines[1]:-} asked=${lines[2]:-}
  stored_position=$position
  first_index=$(index_of "${position#* }")
}

# Whether the holder of the lock was a process on this machine that has ended.
is_holder_dead() {
  local pid place
  read -r _ pid _ place _ <<<"$holder"
  [[ $place == "$machine" ]] || return 1
  if [[ -d /proc/self ]]; then
    ! grep -qs '^State:[[:space:]]*[RSDTt]' "/proc/$pid/status"
  else
    ! ps -p "$pid" >/dev/null
  fi
}

take_lock() {
  mode=lock ask old progress lock "$action" ''
  read_progress
  if [[ $holder != "$owner" ]] && { ((unlock)) || is_holder_dead; }; then
    mode=lock ask old progress lock "$action" "$holder"
    read_progress
  fi
  [[ $holder == "$owner" ]] ||
    die "another migrate.sh has the lock: $holder. If it has died, use --unlock"
  has_lock=1
}

on_exit() {
  local status=$?
  trap - INT TERM HUP
  if ((has_lock)); then
    patience=0 attempt old progress unlock
    if ((status != 0)) || [[ $position != "done ${steps[-1]}" ]]; then
      stored_position=$position
      ! uses_new_cluster || mode="read" patience=0 attempt new transfers note_running
    fi
  fi
  [[ -z $failure ]] || say "migrate.sh: $failure" >&2
}

# interrupt STATUS
interrupt() {
  failure="interrupted. Transfers that have begun keep running; run the script again to resume"
  exit "$1"
}

choose_action() {
  [[ $action == run_steps || $action == "$1" ]] ||
    die "use only one of --back, --check, --clean-up and --list"
  action=$1
}

read_options() {
  action=run_steps last_step='' confirmed=0 accept=0 unlock=0 overflowing=()
  while (($#)); do
    case $1 in
    --until)
      [[ -n ${2:-} ]] || die "--until needs a step; --list shows them"
      last_step=$2
      shift
      ;;
    --overflow)
      (($# > 2)) || die "--overflow needs a virtual host and a queue"
      overflowing+=("$2" "$3")
      shift 2
      ;;
    --back) choose_action undo_steps ;;
    --check) choose_action check_only ;;
    --clean-up) choose_action clean_up ;;
    --list) choose_action list_steps ;;
    --confirm) confirmed=1 ;;
    --accept) accept=1 ;;
    --unlock) unlock=1 ;;
    -h | --help) usage && exit ;;
    *) usage >&2 && exit 64 ;;
    esac
    shift
  done
  [[ -z $last_step || $action == run_steps ]] || die "--until applies only when the steps are run"
  last_step=${last_step:-${steps[-1]}}
  (($(index_of "$last_step") >= 0)) || die "unknown step $last_step; --list shows them"
  timeout=${MIGRATE_TIMEOUT:-3600}
  [[ $timeout =~ ^[0-9]+$ ]] || die "MIGRATE_TIMEOUT must be a number of seconds"
  timeout=$((10#$timeout))
  accept_status=${MIGRATE_ACCEPT_STATUS:-1}
  [[ $accept_status =~ ^[1-9][0-9]?$ ]] || die "MIGRATE_ACCEPT_STATUS must be from 1 to 99"
  old_uri=${OLD_URI:-}
  old_uri=${old_uri//[$'\r\n']/}
  MIGRATE_NODES=${MIGRATE_NODES:+${MIGRATE_NODES//[[:space:]]/ }}
}

main() {
  answer='' failure='' has_lock=0 position='' stored_position='' log=''
  mode='' patience='' while_waiting=''
  trap on_exit EXIT
  trap 'interrupt 129' HUP
  trap 'interrupt 130' INT
  trap 'interrupt 143' TERM
  read_options "$@"
  files=$(cd "$(dirname "$0")" && pwd)
  # Containers can share a host name, but not their process IDs.
  machine=$HOSTNAME/$(readlink /proc/self/ns/pid | tr -dc 0-9 || true)
  printf -v owner 'process %s on %s since %(%Y-%m-%dT%H:%M:%S%z)T' "$$" "$machine" -1
  if [[ $action == list_steps || $action == check_only ]]; then
    mode="read"
  else
    mkdir -p "${MIGRATE_STATE:-state}" || die "set MIGRATE_STATE to a directory that you can write"
    log=${MIGRATE_STATE:-state}/migrate.log
    take_lock
    ((${#overflowing[@]} == 0)) || ask old progress let_overflow "${overflowing[@]}"
  fi
  "$action"
}
