# shellcheck shell=sh
# Runs RabbitMQ with its files in the directory $0, on the port $1, for other nodes on $2, and with an epmd of its own on $3.
# Further arguments are lines of rabbitmq.conf.
set -eu
# Debian's /usr/sbin/rabbitmq-server would switch to the user and the directories of the system's broker.
PATH=/usr/lib/rabbitmq/bin:$PATH

if ! command -v rabbitmq-server >/dev/null; then
  echo "RabbitMQ is not installed. Install the package rabbitmq-server (build/install-servers documents)"
  exit 69
fi

mkdir -p "$0"
export HOME="$0" # for the Erlang cookie
export ERL_EPMD_ADDRESS=127.0.0.1 ERL_EPMD_PORT="$3"
# Erlang's schedulers would otherwise spin while they have no work.
export ERL_FLAGS='-kernel inet_dist_use_interface {127,0,0,1} +sbwt none +sbwtdcpu none +sbwtdio none'
export RABBITMQ_NODENAME="rabbit-$1@localhost" RABBITMQ_DIST_PORT="$2"
export RABBITMQ_MNESIA_BASE="$0" RABBITMQ_LOG_BASE="$0" RABBITMQ_LOGS=-
export RABBITMQ_CONFIG_FILE="$0/rabbitmq.conf" RABBITMQ_ENABLED_PLUGINS_FILE="$0/enabled_plugins"
# These two do not exist, and keep it from reading those in /etc.
export RABBITMQ_CONF_ENV_FILE="$0/rabbitmq-env.conf" RABBITMQ_ADVANCED_CONFIG_FILE="$0/advanced.config"

echo '[].' >"$RABBITMQ_ENABLED_PLUGINS_FILE"
listener="listeners.tcp.default = 127.0.0.1:$1"
shift 3
printf '%s\n' "$listener" "$@" >"$RABBITMQ_CONFIG_FILE"

# Must precede the broker: if that finds no epmd, it starts one as a daemon, which outlives it.
epmd &
epmd=$!
trap 'kill "$epmd"; wait' EXIT
trap exit TERM
until epmd -names >/dev/null 2>&1; do
  kill -0 "$epmd"
  sleep 0.1
done

rabbitmq-server &
broker=$!
trap 'kill "$broker"; wait "$broker"' TERM
wait "$broker"
