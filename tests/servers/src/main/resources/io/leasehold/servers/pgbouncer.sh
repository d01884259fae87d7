# shellcheck shell=sh
# Runs PgBouncer with its files in the directory $0, on the port $1, before the server on the port $2, in the pool mode $3.
set -eu
PATH=$PATH:/usr/sbin

if ! command -v pgbouncer >/dev/null; then
  echo "PgBouncer is not installed. Install the package pgbouncer (apt-get install pgbouncer, as root)"
  exit 69
fi

mkdir -p "$0"
echo '"leases" ""' >"$0/users"
cat >"$0/pgbouncer.ini" <<END
[databases]
postgres = host=127.0.0.1 port=$2
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = $1
unix_socket_dir =
auth_type = trust
auth_file = $0/users
pool_mode = $3
max_client_conn = 500
server_login_retry = 0.2
ignore_startup_parameters = extra_float_digits
END

# It refuses to run as root.
if [ "$(id -u)" = 0 ]; then
  chown -R postgres "$(dirname "$0")"
  exec pgbouncer -u postgres "$0/pgbouncer.ini"
fi
exec pgbouncer "$0/pgbouncer.ini"
