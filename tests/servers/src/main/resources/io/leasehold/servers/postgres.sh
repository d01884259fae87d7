# shellcheck shell=sh
# Runs a PostgreSQL server with its data in the directory $0, and the options that follow. It is a standby if PRIMARY is the port of another
# one. SIGTERM ends it without waiting for clients.
set -eu

programs=$(command -v pg_ctl || find /usr/lib/postgresql/*/bin/pg_ctl 2>/dev/null | sort -V | tail -n 1) || :
if [ -z "$programs" ]; then
  echo "PostgreSQL is not installed. Install the package postgresql (apt-get install postgresql, as root)"
  exit 69
fi
PATH=${programs%/*}:$PATH

# The server refuses to run as root; its package has made a user for it.
as_user=
if [ "$(id -u)" = 0 ]; then
  as_user='setpriv --reuid=postgres --regid=postgres --init-groups --'
  chown -R postgres "$(dirname "$0")"
fi

if [ -e "$0" ]; then
  :
elif [ -n "${PRIMARY:-}" ]; then
  $as_user pg_basebackup -D "$0" -h 127.0.0.1 -p "$PRIMARY" -U leases --write-recovery-conf --checkpoint=fast --no-sync
else
  # shellcheck disable=SC2086 # several words, or none
  fill_data "$(postgres --version)" $as_user initdb -D "$0" -A trust -U leases -E UTF8 --locale=C --no-sync
fi
chmod 700 "$0"
rm -f "$0/postmaster.pid"
# Its shared memory is a file of the data directory, so that a killed server leaves nothing in /dev/shm.
$as_user postgres -D "$0" -c listen_addresses=127.0.0.1 -c unix_socket_directories= -c dynamic_shared_memory_type=mmap "$@" &
trap 'kill -INT $!' TERM
wait $! || :
wait $! || :
