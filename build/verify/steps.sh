# shellcheck shell=bash
# The steps of ./verify. Each builds what it needs, so that it can run alone. pom.xml defines the tiers by JUnit tags.

providers=(local etcd zookeeper dynamodb s3 azure-blob kubernetes redis jdbc mongodb raft)

# The long tests mostly wait, so two classes of a module run at once. Each has a JVM of its own, because some count its threads.
side_by_side=-DforkCount=2

# The command needs all providers, so these are compiled too.
step_fast() {
  maven_test -P 'fast,!gates,!linters,!fetch-dynamodb-local' -pl tests/core,cli -am
}

note_missing_linters() {
  [ "${release:?}" = "${JDK_FLOOR:?}" ] || echo "verify: NOT RUN, because they need JDK $JDK_FLOOR: the formatter, Error Prone, NullAway and doclint"
}

step_build() {
  note_missing_linters
  maven_to_the_end verify
}

step_scripts() {
  local file scripts=()
  while IFS= read -r file; do
    file=${file#./}
    if [[ $file = *.sh ]] || head -n 1 "$file" | grep -qa '^#!.*sh$'; then
      grep -qxF "$file" build/verify/unchecked-scripts.txt || scripts+=("$file")
    fi
  done < <(find . \( -name target -o -name .git -o -name .leasehold-build \) -prune -o -type f \( -name '*.sh' -o -perm -u+x \) -print)
  echo "verify: ShellCheck on ${#scripts[@]} scripts"
  shellcheck --external-sources "${scripts[@]}"
}

step_servers() {
  maven_test -Pservers
}

# Tests on servers mostly wait, so there is room for more modules than processors.
step_build_with_servers() {
  note_missing_linters
  maven_options+=(-T1.5C)
  maven_to_the_end -Pwith-servers verify
}

step_rest() {
  maven_options+=(-Prest)
  step_build_with_servers
}

step_provider() {
  local module=provider-$1 classes='*Test' excluded=capacity status=0 variable commit
  variable=LEASEHOLD_$(tr '[:lower:]-' '[:upper:]_' <<<"$1")_URI
  if [ -n "${!variable:-}" ] && is_among "$1" etcd zookeeper dynamodb redis; then
    echo "verify: $variable names a server that runs, so the TCK runs there, without faults of the server"
    classes='Outside*Tck'
  fi
  [ "$1" != raft ] || module=provider-raft/member
  is_root || excluded+=,root

  commit=$(tested_commit)
  rm -rf "$module/target/tck"
  maven_test -pl "$module" -am "$side_by_side" "-Dtest=io/leasehold/${1//-//}/**/$classes" "-DexcludedGroups=$excluded" \
    "-Dleasehold.tck.commit=$commit" || status=$?
  record_results "$module/target/tck" "$commit"
  if [ "$1" = raft ] && ! is_root; then
    echo "verify: NOT RUN, because they need root: the faults of disks and networks"
  fi
  return "$status"
}

# Those of the providers, the simulation and the documents run in their steps.
# One module at a time: these classes start fleets of busy JVMs, and four fleets on two processors miss their limits in real time.
step_slow() {
  maven_options+=(-T1)
  maven_test "-Dtest=**/*Test,!SimulationTest,!RecipeSimulationTest,!MoveSimulationTest,!ClientSchedulesTest$(printf ',!io/leasehold/%s/**/*' "${providers[@]//-//}")" -Dgroups=slow -DexcludedGroups=upgrade,documents "$side_by_side"
}

step_simulation() {
  maven_test -pl tests/core -am -Dtest=SimulationTest,RecipeSimulationTest,MoveSimulationTest,ClientSchedulesTest -DexcludedGroups=upgrade -Dleasehold.seeds=5000 -Dtest.timeout=60m
}

step_soak() {
  maven_test -pl provider-raft/member -am '-Dtest=RaftDisasterTest#noToken*' -Dleasehold.rounds=200
}

step_capacity() {
  maven_test -pl provider-raft/member -am -Dtest=RaftManyKeysTest -Dtest.argLine=-Xmx12g -Dtest.timeout=60m
}

# Compiles and tests as a user of that JDK would. Maven would take the classes of another JDK for up to date, and later these for checked.
step_newer_jdk() {
  local status=0
  JAVA_HOME=$(newer_java_home "${release:?}")
  export JAVA_HOME
  echo "verify: on JDK $(java_release "$JAVA_HOME/bin/java")"
  forget_classes
  maven_to_the_end -Pwith-servers verify || status=$?
  forget_classes
  return "$status"
}

forget_classes() {
  rm -rf ./*/target/{classes,test-classes} ./*/*/target/{classes,test-classes}
}

step_upgrade() {
  local commit previous status=0
  commit=$(<"${release_file:?}")
  previous=${root:?}/target/releases/${commit:0:8}
  echo "verify: beside the release ${commit:0:8}"
  build_release "$commit" "$previous"
  maven_test -pl cli -am -Dtest=RaftUpgradeTest,MixedClientsTest "-Dleasehold.previous=$(sed -n 2p "$previous/.leasehold-build/current")" || status=$?
  maven_test -pl tests/core -am '-Dtest=SimulationTest#*Release*' || status=$?
  return "$status"
}

step_package() {
  build/package
  build/try-package
  build/try-provider
}

step_bundle() {
  build/release --dry-run "$(sed -n 's/^## \(.*\) (not released)$/\1/p' CHANGELOG.md)"
}

step_documents() {
  fetch_java_servers
  maven -B -q -ntp -Dquick package # the commands run without a network, so they cannot fetch what the examples need
  build/shown
  build/site --check
  maven_test -pl tests/repository -am '-Dtest=*DrillsTest' -Dgroups=documents
}

fetch_java_servers() {
  maven -B -q -ntp -f provider-dynamodb/dynamodb-local/pom.xml validate
  maven -B -q -ntp -f provider-zookeeper/server/pom.xml validate
}
