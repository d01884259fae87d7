# What reaches every process of a session, whatever process groups they made: signals, and the guard that ends them in time.
# Times are hundredths of seconds since boot, from the same file for everybody: a process that was paused cannot be wrong.

now() {
  read -r uptime _ </proc/uptime
  now=${uptime%.*}${uptime#*.}
}

# Sends signal $1 to all members of $session; found is empty if there is none. Ended but unreaped processes are none, unless
# another thread than the first still runs. A process's name may hold anything, newlines included.
each() {
  found=
  for stat in /proc/[0-9]*/stat; do
    { IFS= read -r line <"$stat"; } 2>/dev/null || continue
    case $line in *') '*) ;; *) line=$(cat "$stat" 2>/dev/null) ;; esac
    case $line in *" $session "*) ;; *) continue ;; esac # much faster than to split the line
    signal=$1
    set -- ${line##*) }
    if [ "${4:-}" = "$session" ] && { { [ "$1" != Z ] && [ "$1" != X ]; } || [ "${18:-1}" -gt 1 ]; }; then
      found=1
      pid=${stat#/proc/}
      pid=${pid%/stat}
      kill -s "$signal" "$pid" 2>/dev/null || [ ! -e "$stat" ] || unreachable
    fi
    set -- "$signal"
  done
}

# Tells once of each process that refuses signals: it runs as another user, as behind sudo.
unreachable() {
  case $told in *" $pid "*) return ;; esac
  told="$told $pid "
  name=${line#*(}
  echo "leasehold: cannot stop process $pid (${name%)*}) of COMMAND when the lease ends, because it runs as another user;" \
    "see leasehold exec --help" >&2
}

# TERM at once unless $kill_at has passed, KILL from then on, until nobody is left.
stop() {
  now
  [ "$now" -ge "$kill_at" ] || each TERM
  while :; do
    now
    if [ "$now" -ge "$kill_at" ]; then each KILL; else each 0; fi
    [ -n "$found" ] || return 0
    # After KILL only unreachable processes are left, perhaps for hours.
    if [ -n "$told" ] && [ "$now" -ge "$kill_at" ]; then sleep 1; else sleep 0.05; fi
  done
}

# Reads lines "lease SESSION TERM_AT KILL_AT", each the whole state; TERM_AT is "-" until there is a lease. Returns when the lease
# was not extended in time, or when end-of-file says that the leasehold process is gone. Starts no process while all is well.
guard() {
  term_at=- look_at=
  while :; do
    now
    asked=$now left=1000000000 timeout=
    if [ "$term_at" != - ]; then
      left=$((term_at - now))
      [ "$left" -le 100 ] || left=100
      [ "$left" -gt 0 ] || left=1
      hundredths=$((100 + left % 100))
      timeout="-t $((left / 100)).${hundredths#1}"
    fi
    # shellcheck disable=SC2086,SC3045 # bash and BusyBox's shell know -t
    if read -r $timeout tag a b c; then
      # A timeout in the midst of a line leaves its end for the next read.
      if [ "$tag" = lease ]; then
        session=$a term_at=$b kill_at=$c
        echo heard 2>/dev/null
      fi
    else
      now
      # BusyBox's read ends alike at a timeout and at end-of-file, but only the latter comes early.
      if [ $((now - asked)) -lt $((left / 2)) ]; then
        kill_at=0
        return
      fi
      [ "$now" -lt "$term_at" ] || return
    fi
    look
  done
}

# Looks for unreachable processes a second after COMMAND began, and then every ten seconds.
look() {
  [ "$term_at" != - ] || return 0
  if [ -z "$look_at" ]; then
    look_at=$((now + 100))
  elif [ "$now" -ge "$look_at" ]; then
    each 0
    look_at=$((now + 1000))
  fi
}

unset TMOUT # it would end a read
told=
case $1 in
guard)
  session=none directory=${2%/*}
  trap '' PIPE # so that an answer to a leasehold process that is gone does not end the guard
  # The guard that this one replaces may have deleted the directory.
  [ -d "$directory" ] || mkdir -m 700 "$directory" || exit 73
  [ -p "$2" ] || mkfifo -m 600 "$2" 2>/dev/null || exit 73
  echo ready
  guard
  stop
  rm -rf "$directory"
  ;;
stop)
  session=$2 kill_at=$3
  stop
  ;;
signal) kill -s "$3" -- "-$2" 2>/dev/null ;;
esac
