# shellcheck shell=bash
# Builds projects that have nothing but our published artifacts, which they take from target/repository.

step_consumers() {
  local status=0
  rm -rf tests/consumers/*/target tests/consumers/*/*/target examples/{third-party-provider,quarkus,micronaut}/target target/repository
  fetch_java_servers
  maven -B -q -ntp -Dquick deploy -Dmaven.install.skip=true "-DaltDeploymentRepository=checkout::file://${root:?}/target/repository"
  link_repository target/repository-of-consumers

  consumer examples/third-party-provider || status=$?
  consumer tests/consumers/application || status=$?
  same_versions || status=$?
  consumer tests/consumers/application -P leasehold-bom -DskipTests || status=$?
  same_class_paths || status=$?
  consumer tests/consumers/application -P spring-boot-4 || status=$?
  consumer tests/consumers/application -P class-paths -pl class-paths || status=$?
  consumer tests/consumers/spring-boot || status=$?
  consumer tests/consumers/spring-boot -Dspring-boot.version=4.0.11 || status=$?
  consumer tests/consumers/spring-jpa || status=$?
  consumer tests/consumers/spring-kotlin || status=$?
  consumer tests/consumers/junit-5 || status=$?
  consumer examples/quarkus || status=$?
  consumer examples/micronaut || status=$?
  consumer tests/consumers/scheduled-jobs || status=$?
  consumer tests/consumers/quarkus-shop || status=$?
  rm -rf examples/micronaut/target
  consumer examples/micronaut -Dmicronaut.version=4.10.8 || status=$?
  consumer tests/consumers/scheduled-jobs || status=$?
  echo "verify: the pool of Quarkus 3.33"
  maven_test -pl provider-jdbc -am -Dtest=StalledPoolTest -DexcludedGroups=slow -Dagroal.version=3.0.1 || status=$?
  return "$status"
}

consumer() {
  echo "verify: $*"
  maven_to_the_end -f "$1/pom.xml" "-Dmaven.repo.local=$root/target/repository-of-consumers" \
    -Djunit.jupiter.execution.timeout.default=10m -Dsurefire.timeout=3600 "${@:2}" verify
}

# Compares the jars of applications without a BOM with those of our own tests. Netty is each driver's choice, and ClassPathsTest tries the mixes.
same_versions() {
  local others
  jars cli/target/quick/classpath >target/tested-jars || return
  others=$(jars tests/consumers/application/*/target/plain/classpath | grep -vE '^(leasehold|netty)-' | grep -vxFf target/tested-jars || true)
  if [ -n "$others" ]; then
    printf '[ERROR] verify: users get versions that none of our tests ran with:\n%s\n' "$others"
    return 1
  fi
}

# Our BOM gives applications the versions that they get without it, so that the tests need not run again.
same_class_paths() {
  local class_path
  for class_path in tests/consumers/application/*/target/plain/classpath; do
    if ! cmp "$class_path" "${class_path%/plain/classpath}/leasehold-bom/classpath"; then
      echo "[ERROR] verify: our BOM changes $class_path"
      return 1
    fi
  done
}

# The names of the jars on the class paths in these files.
jars() {
  awk 1 "$@" | tr ':' '\n' | sed 's|.*/||' | sort -u
}

# Makes $1 a local repository of Maven with all that the user's own has, except our artifacts.
link_repository() {
  local users=${HOME:-/nonexistent}/.m2/repository
  rm -rf "$1"
  mkdir -p "$1/io"
  link_all "$users" "$1" io
  link_all "$users/io" "$1/io" leasehold
}

# Links everything in $1 from $2, except $3.
link_all() {
  local entry
  for entry in "$1"/*; do
    [ ! -e "$entry" ] || [ "${entry##*/}" = "$3" ] || ln -s "$entry" "$2/"
  done
}
