# shellcheck shell=sh
# Runs a MariaDB server with its data in the directory $0, and the options that follow.
set -eu
PATH=$PATH:/usr/sbin

if ! command -v mariadbd >/dev/null; then
  echo "MariaDB is not installed. Install the package mariadb-server (apt-get install mariadb-server, as root)"
  exit 69
fi

# The server refuses to run as root; its package has made a user for it.
user=$(id -un)
if [ "$user" = root ]; then
  user=mysql
  chown -R mysql "$(dirname "$0")"
fi

[ -e "$0" ] || fill_data "$(mariadbd --version)" mariadb-install-db --no-defaults --user="$user" --datadir="$0" \
  --auth-root-authentication-method=normal --skip-test-db
exec mariadbd --no-defaults --user="$user" --datadir="$0" --bind-address=127.0.0.1 --skip-name-resolve --socket="$0.socket" "$@"
