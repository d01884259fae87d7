# shellcheck shell=sh
# Runs a MySQL server with its data in the directory $0, and the options that follow.
set -eu

# MariaDB installs a mysqld, too.
server=
IFS=:
for directory in $PATH /usr/sbin; do
  if [ -z "$server" ] && [ -x "$directory/mysqld" ] && ! "$directory/mysqld" --version | grep -q MariaDB; then
    server=$directory/mysqld
  fi
done
unset IFS
if [ -z "$server" ]; then
  echo "MySQL is not installed. Run build/install-servers provider-jdbc"
  exit 69
fi

if [ ! -e "$0" ]; then
  fill_data "$("$server" --version)" "$server" --no-defaults --user="$(id -un)" --datadir="$0" --innodb-redo-log-capacity=8M \
    --performance-schema=0 --skip-log-bin --initialize-insecure
  rm "$0/auto.cnf" # it holds the server's UUID, and a replica refuses a source that has the same one
fi
exec "$server" --no-defaults --user="$(id -un)" --datadir="$0" --bind-address=127.0.0.1 --socket="$0.socket" --mysqlx=0 \
  --innodb-redo-log-capacity=8M --performance-schema=0 "$@"
