# shellcheck shell=bash disable=SC2034,SC2154 # The other parts share these variables.

# ---- Calling the clusters

say() {
  local line
  printf -v line '%(%Y-%m-%dT%H:%M:%S%z)T %s' -1 "$*"
  printf '%s\n' "$line"
  [[ -z ${log:-} ]] || printf '%s\n' "$line" >>"$log"
}

# The message is printed last, after the lock is released.
die() {
  failure=$*
  [[ ${answer:-} != findings ]] || exit "$accept_status"
  exit 1
}

# tool CLUSTER PROGRAM [ARGUMENT...]: runs one of RabbitMQ's tools.
tool() {
  local prefix=${OLD:-}
  [[ $1 == old ]] || prefix=${NEW:-}
  shift
  # shellcheck disable=SC2086 # The prefix is a command with its arguments.
  $prefix "$@"
}

# run CLUSTER PROGRAM [ARGUMENT...]
run() {
  local line
  store_position
  tool "$@" </dev/null 2>&1 | while IFS= read -r line; do say "$line"; done || die "failed: ${*:2}"
}

# read_file NAME: sets $json to a file beside this script.
read_file() {
  [[ -r $files/$1 ]] || die "cannot read $files/$1"
  json=$(tr -d '\r\n' <"$files/$1")
  json=${json#$'\xef\xbb\xbf'}
}

# Encoded, no name can be mistaken for code.
encode() { base64 | tr -d '\n'; }

# evaluate CLUSTER SOURCE REQUEST: all goes to standard input, so no command line has a password.
evaluate() {
  {
    printf 'Digest = "%s", Source = "%s", Request = "%s",\n' "$(erlang_modules | cksum)" "$2" "$3"
    erlang_loader | sed '1,/^run(/d'
  } | tool "$1" rabbitmqctl eval 2>&1 | tr -d '\r' || true
}

# attempt CLUSTER MODULE FUNCTION [ARGUMENT...]: calls a function of the Erlang modules below. Sets
# $answer to ok, wait, stop or findings, and $value to the result or the reason. A call to the old
# cluster also stores the position, and fails if this script has lost the lock.
attempt() {
  local cluster=$1 request output note
  shift
  [[ $cluster == old ]] || store_position
  request=$(printf '%s\n' "$procedure" "$owner" "${mode:-$cluster}" "$position" \
    "${patience:-$timeout}" "$old_uri" "${MIGRATE_IGNORE:-}" "$accept" "$@" | encode)
  output=$(evaluate "$cluster" '' "$request")
  if [[ $output == *'answer: load'* ]]; then
    output=$(evaluate "$cluster" "$(erlang_modules | encode)" "$request")
  fi
  while IFS= read -r note; do say "$note"; done < <(sed -n 's/^notes: //p' <<<"$output" | base64 -d)
  if read -r answer value < <(sed -n 's/^answer: //p' <<<"$output"); then
    value=$(base64 -d <<<"$value")
    [[ $cluster != old || $answer != ok ]] || stored_position=$position
  else
    # An error may quote the request, which holds OLD_URI.
    answer=unreachable
    value="rabbitmqctl could not reach the $cluster cluster: $(
      sed -E -n '/./{s/ Please see.*//;s|[A-Za-z0-9+/]{40,}|...|g;p;q;}' <<<"$output"
    )"
  fi
}

# ask CLUSTER MODULE FUNCTION [ARGUMENT...]: repeats an attempt while it waits, and calls
# $while_waiting in between.
ask() {
  local deadline=$((SECONDS + timeout)) subject=${FUNCNAME[1]}
  [[ $1 == old ]] || subject+=" on the new cluster"
  while true; do
    attempt "$@"
    [[ $answer != ok ]] || return 0
    [[ $answer == wait ]] || die "$subject failed: $value"
    say "waiting: $value"
    ((SECONDS < deadline)) || die "$subject timed out: $value"
    [[ -z ${while_waiting:-} ]] || "$while_waiting"
  done
}

# The old cluster must know that a step has begun before the step changes anything.
store_position() { [[ $position == "$stored_position" ]] || ask old progress mark; }
