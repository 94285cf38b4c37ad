# shellcheck shell=bash disable=SC2034,SC2154 # The steps and the commands are in other parts.

# ---- Running, resuming and undoing the steps

usage() {
  cat <<'END'
usage: migrate.sh [--until STEP] [--confirm]    run the remaining steps
       migrate.sh --back [--confirm]            undo the steps, the last one first
       migrate.sh --list                        show the steps and which are done

The script stops at the first failed check. Run it again to resume. When a step needs an operator,
it asks on the terminal; without one it exits with 3, and --confirm then says that it is done.

Environment:
  OLD, NEW         what to put before rabbitmqctl to reach the old and the new cluster, such as
                   "ssh mq1 sudo" or "kubectl exec -i mq-0 --" (default: nothing)
  OLD_URI          for blue-green: AMQP URIs without a virtual host, separated by commas, with which
                   the new cluster's shovels reach the old one
  MIGRATE_HOOK     a program that does the operator's actions; runbook.md lists its arguments
  MIGRATE_IGNORE   a virtual host that the export does not have, and that you leave as it is
  MIGRATE_STATE    where the progress and your shovels' definitions are saved (default: ./state)
  MIGRATE_TIMEOUT  how many seconds a check may wait (default: 3600)
END
}

die() {
  printf 'migrate.sh: %s\n' "$*" >&2
  exit 1
}

# operator TEXT ACTION [ARGUMENT...]: something that RabbitMQ's tools cannot do.
operator() {
  local text=$1 reply
  shift
  if [[ -n ${MIGRATE_HOOK:-} ]]; then
    "$MIGRATE_HOOK" "$@" || die "the hook failed: $1"
    return
  fi
  printf '\n%s\n' "$text"
  (($# < 2)) || printf '  %s\n' "${@:2}"
  if ((confirmed)) && [[ -e $state/asked && $(<"$state/asked") == "$*" ]]; then
    rm "$state/asked"
  elif [[ -t 0 ]]; then
    read -r -p 'Type "done" when you have done this: ' reply
    [[ $reply == "done" ]] || die "stopped; run the script again to resume"
  else
    # Only an action that has been shown can be confirmed.
    printf '%s' "$*" >"$state/asked"
    echo "When you have done this, run the script again with --confirm."
    exit 3
  fi
}

is_done() { [[ -e $state/$1.done ]]; }

announce() {
  printf '== %s %s: %s\n' "$1" "$2" "$("title_${2//-/_}")"
  [[ -z ${MIGRATE_HOOK:-} ]] || "$MIGRATE_HOOK" "$@" || die "the hook failed: $*"
}

run_steps() {
  local step
  for step in "${steps[@]}"; do
    if ! is_done "$step"; then
      announce step "$step"
      # Until the operator has approved a step without a way back, the others can be undone.
      ! declare -F "approve_${step//-/_}" >/dev/null || [[ -e $state/$step.begun ]] ||
        "approve_${step//-/_}"
      : >"$state/$step.begun"
      "do_${step//-/_}"
      "check_${step//-/_}"
      : >"$state/$step.done"
    fi
    [[ $step != "$1" ]] || break
  done
  echo "Done up to $step."
}

undo_steps() {
  local step index final='' begun=()
  for step in "${steps[@]}"; do
    [[ -e $state/$step.begun ]] || continue
    if declare -F "undo_${step//-/_}" >/dev/null; then begun+=("$step"); else final=$step begun=(); fi
  done
  [[ -z $final ]] || ((${#begun[@]})) || die "there is no way back after the step $final"
  for ((index = ${#begun[@]} - 1; index >= 0; index--)); do
    step=${begun[index]}
    announce undo "$step"
    # A step that is half undone counts as half done, so the script can resume in both directions.
    rm -f "$state/$step.done"
    "undo_${step//-/_}"
    rm -f "$state/$step.begun"
  done
  [[ -n $final ]] || rm -f "$state"/*.saved
  echo "All steps${final:+ after $final} are undone."
}

list_steps() {
  local step mark
  for step in "${steps[@]}"; do
    mark=to-do
    [[ ! -e $state/$step.begun ]] || mark=begun
    ! is_done "$step" || mark="done"
    printf '%-6s %-18s %s\n' "$mark" "$step" "$("title_${step//-/_}")"
  done
}

main() {
  local last='' action=run_steps
  confirmed=0
  while (($#)); do
    case $1 in
    --until) last=${2:-?} && shift ;;
    --back) action=undo_steps ;;
    --list) action=list_steps ;;
    --confirm) confirmed=1 ;;
    -h | --help) usage && exit ;;
    *) usage >&2 && exit 64 ;;
    esac
    shift
  done
  [[ -z $last || " ${steps[*]} " == *" $last "* ]] || die "unknown step $last; --list shows them"
  [[ -z $last || $action == run_steps ]] || die "--until applies only when the steps are run"
  files=$(cd "$(dirname "$0")" && pwd)
  state=${MIGRATE_STATE:-state}
  if [[ $action != list_steps ]]; then
    # The saved shovels contain passwords.
    umask 077
    mkdir -p "$state"
    [[ -e $state/procedure ]] || echo "$procedure" >"$state/procedure"
    [[ $(<"$state/procedure") == "$procedure" ]] ||
      die "$state belongs to another procedure; set MIGRATE_STATE to a new directory"
    # A tool that outlives a killed script keeps the lock until it ends.
    exec 9>"$state/lock"
    ! command -v flock >/dev/null || flock -w 60 9 || die "another migrate.sh is using $state"
  fi
  "$action" "$last"
}
