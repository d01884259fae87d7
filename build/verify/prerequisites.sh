# shellcheck shell=bash
# What each step of ./verify needs besides a JDK. build/install-servers reads the same lists.

# Debian keeps some servers in /usr/sbin, which only root has on the PATH.
export PATH=$PATH:/usr/sbin:/sbin:${root:?}/target/conda/bin:$root/target/conda-mysqld/bin:$root/target/conda-valkey-server/bin
PATH=$PATH:$root/target/conda-kube-apiserver/bin:$root/target/conda-kubectl/bin:$root/target/conda-mongod/bin
PATH=$PATH:$root/target/npm/node_modules/.bin

# Names the commit of the previous release, which the step "upgrade" starts from. build/baseline writes it.
release_file=$root/tests/compatibility/src/test/resources/baseline/commit

# Builds the command of the commit $1 in the directory $2.
build_release() {
  mkdir -p "$2"
  git archive "$1" | tar -x -C "$2"
  "$2/leasehold" --version
}

# Fails if $1 is no step.
programs_of() {
  case $1 in
  fast | build | simulation | capacity | provider-local | provider-zookeeper | provider-dynamodb) ;;
  soak) echo gcc kill ;;
  scripts) echo shellcheck ;;
  upgrade) echo redis-server ;;
  provider-etcd) [ -n "${LEASEHOLD_ETCD_URI:-}" ] || echo etcd kill ;;
  # gcc builds the libraries that step a server's clock and break its disk.
  provider-redis) [ -n "${LEASEHOLD_REDIS_URI:-}" ] || echo redis-server valkey-server gcc kill ;;
  provider-jdbc) echo pg_ctl pgbouncer pgpool mariadbd mysqld kill ;;
  provider-mongodb) echo mongod kill ;;
  provider-s3) echo minio kill ;;
  provider-azure-blob) echo azurite-blob kill ;;
  provider-kubernetes) echo kube-apiserver kubectl etcd openssl kill ;;
  provider-raft)
    echo prometheus kill gcc
    ! is_root || echo ip iptables
    ;;
  servers | build-with-servers | rest | slow | newer-jdk)
    echo etcd redis-server gcc kill pg_ctl mariadbd mongod minio azurite-blob kube-apiserver kubectl prometheus busybox chromium chromedriver systemd-analyze openssl
    ;;
  consumers) echo etcd redis-server pg_ctl mariadbd mongod minio azurite-blob nats-server kube-apiserver kubectl openssl ;;
  package) echo help2man mmdebstrap etcd ip ;;
  bundle) echo git gpg gpg-agent ;;
  documents) programs_of servers && echo ip curl rabbitmq-server ;;
  release | providers) programs_of documents && echo shellcheck iptables mysqld pgbouncer pgpool valkey-server nats-server help2man mmdebstrap git gpg gpg-agent ;;
  *) return 1 ;;
  esac
}

package_of() {
  case $1 in
  chromedriver) echo chromium-driver ;;
  etcd) echo etcd-server ;;
  gcc) echo g++ ;; # it brings the C library's headers along
  ip) echo iproute2 ;;
  kill) echo procps ;;
  mariadbd) echo mariadb-server ;;
  pg_ctl) echo postgresql ;;
  pgpool) echo pgpool2 ;;
  systemd-analyze) echo systemd ;;
  *) echo "$1" ;;
  esac
}

# Fails for a program that does not come from npm.
npm_package_of() {
  case $1 in
  azurite-blob) echo azurite@3.38.0 ;;
  *) return 1 ;;
  esac
}

# Fails for a program that does not come from conda-forge.
conda_package_of() {
  case $1 in
  kube-apiserver) echo kubernetes-server ;; # it brings kube-scheduler along
  kubectl) echo kubernetes-client ;;
  minio) echo minio-server ;;
  mongod) echo mongodb ;;
  mysqld) echo mysql-server ;;
  valkey-server) echo valkey-server ;;
  *) return 1 ;;
  esac
}

# Each has a directory of its own, because their libraries may conflict.
conda_directory_of() {
  if [ "$1" = minio ]; then echo target/conda; else echo "target/conda-$1"; fi
}

# MariaDB installs a mysqld, too.
has_mysql() {
  local program
  while IFS= read -r program; do
    [[ $("$program" --version) = *MariaDB* ]] || return 0
  done < <(type -aP mysqld)
  return 1
}

has() {
  if [ "$1" = mysqld ]; then
    has_mysql
    return
  fi
  type -P "$1" >/dev/null || compgen -G "/usr/lib/postgresql/*/bin/$1" >/dev/null
}

is_root() {
  [ "$(id -u)" = 0 ]
}

missing_programs() {
  local step program
  for step; do
    for program in $(programs_of "$step"); do
      has "$program" || echo "$program"
    done
  done | sort -u
}

# Ends the script with all that these steps lack, before any of them has taken time.
require_prerequisites() {
  local problems
  problems=$(missing_prerequisites "$@")
  [ -n "$problems" ] || return 0
  printf 'verify: nothing was run, because\n%s\n' "$problems" >&2
  exit 69
}

missing_prerequisites() {
  local step program programs commit
  for step; do
    case $step in
    fast | build | scripts | simulation) ;;
    *) [ "$(uname)" = Linux ] || echo "  $step needs Linux" ;;
    esac
    case $step in
    package) is_root || echo "  package needs root, to install on a bare Debian" ;;
    newer-jdk) [ -n "$(newer_java_home "${release:?}")" ] || echo "  newer-jdk needs a JDK above $release: set NEWER_JAVA_HOME" ;;
    documents) has micromamba || echo "  documents needs micromamba, which installs the generator of the site" ;;
    bundle) [ -e "$root/.git" ] || echo "  bundle needs a Git clone" ;;
    upgrade)
      commit=$(<"$release_file")
      git cat-file -e "$commit" 2>/dev/null || echo "  upgrade needs the previous release: git fetch origin $commit"
      ;;
    esac
  done
  programs=$(missing_programs "$@")
  for program in $programs; do
    if conda_package_of "$program" >/dev/null; then
      echo "  $program is missing: micromamba create -p $(conda_directory_of "$program") -c conda-forge $(conda_package_of "$program")"
    elif npm_package_of "$program" >/dev/null; then
      echo "  $program is missing: npm install --prefix target/npm --ignore-scripts $(npm_package_of "$program")"
    else
      echo "  $program is missing: apt-get install $(package_of "$program")"
    fi
  done
  [ -z "$programs" ] || echo "This installs all of them: build/install-servers $*"
}
