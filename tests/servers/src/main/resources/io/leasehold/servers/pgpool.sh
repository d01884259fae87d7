# shellcheck shell=sh
# Runs Pgpool-II with its files in the directory $0, on the port $1 and for administration on $2, before the primary on the port $3 and its standby on $4.
# With allow_sql_comments and write_function_list, neither a comment nor a volatile function keeps a query on the primary.
set -eu
PATH=$PATH:/usr/sbin

if ! command -v pgpool >/dev/null; then
  echo "Pgpool-II is not installed. Install the package pgpool2 (apt-get install pgpool2, as root)"
  exit 69
fi

mkdir -p "$0"
: >"$0/pcp.conf"
cat >"$0/pgpool.conf" <<END
backend_clustering_mode = 'streaming_replication'
listen_addresses = '127.0.0.1'
port = $1
pcp_listen_addresses = '127.0.0.1'
pcp_port = $2
socket_dir = '$0'
pcp_socket_dir = '$0'
logdir = '$0'
pid_file_name = '$0/pgpool.pid'
pool_passwd = ''
num_init_children = 48
max_pool = 1
allow_sql_comments = on
write_function_list = 'nextval,setval'
sr_check_user = 'leases'
backend_hostname0 = '127.0.0.1'
backend_port0 = $3
backend_weight0 = 0
backend_hostname1 = '127.0.0.1'
backend_port1 = $4
backend_weight1 = 1
END

# After SIGTERM it would wait for its clients.
pgpool -n -f "$0/pgpool.conf" -F "$0/pcp.conf" &
trap 'kill -INT $!' TERM
wait $! || :
wait $! || :
