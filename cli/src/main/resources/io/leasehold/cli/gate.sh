# Becomes COMMAND once nothing of an earlier COMMAND of the gate runs. All of them inherit the lock of one file.
#   $1  that file, FILE.command
#   $2  the pid of the leasehold process; no other COMMAND of the gate begins while it lives
#   $3  the redirections that give COMMAND its descriptors
#   $4… COMMAND
# shellcheck disable=SC3043 # every variable is local, since COMMAND may have one of that name in its environment

# Takes the lock of file $1, which is open as descriptor 9.
lock() {
  local tries=0 holders
  until flock -n 9; do
    tries=$((tries + 1))
    if [ $tries = 20 ]; then
      holders=$(holders "$1")
      echo "leasehold: waiting for what an earlier COMMAND of this gate left running:${holders:- a process of another user}" >&2
      flock 9
      return
    fi
    sleep 0.05
  done
}

# Names the processes that have the lock of file $1. Those of other users cannot be seen.
holders() {
  exec 9>&-
  local fd pid name
  for fd in /proc/[0-9]*/fd/9; do
    pid=${fd#/proc/}
    pid=${pid%/fd/9}
    if [ "$pid" != $$ ] && [ "$fd" -ef "$1" ]; then
      IFS= read -r name <"/proc/$pid/comm" && printf ' %s (%s)' "$pid" "$name"
    fi
  done 2>/dev/null
}

# Whether the leasehold process, $1, still runs.
is_child_of() {
  local parent
  [ -r /proc/$$/stat ] || return 0
  read -r _ _ _ parent _ </proc/$$/stat
  [ "$parent" = "$1" ]
}

eval "exec $3"
if command -v flock >/dev/null; then
  exec 9>>"$1" || exit
  lock "$1"
  # If leasehold was killed while this process waited, a later token may have passed. This COMMAND would come too late.
  is_child_of "$2" || exit 137
fi
shift 3
exec "$@"
