# shellcheck shell=bash
# Runs the steps of ./verify one after the other, also after one has failed, and reports on all of them.

logs=${root:?}/target/verify
maven_log=$logs/maven-$$.log # it decides the outcome, so a second run in this checkout must not overwrite it
maven_options=(-B -ntp)
resume=false

# Compilers and linters make much garbage, and the default collector would take processors from the tests. Only Linux knows the last option.
maven_jvm='-XX:+UseSerialGC -Xmn400m -XX:MetaspaceSize=256m -XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages'

run_steps() {
  local step state started status failed=() table='' files=()
  mkdir -p "$logs"
  trap 'exit 130' INT TERM
  for step; do
    files+=("$logs/$step.log")
    state=$(fingerprint "$step")
    if "$resume" && has_passed "$step" "$state"; then
      table+=$(printf '%-20s %-6s in an earlier run' "$step" ok)$'\n'
      continue
    fi
    echo "verify: $step"
    started=$SECONDS
    forget_step "$step"
    touch "$logs/$step.begun"
    # Not in a condition: there, bash would ignore set -e for the whole step.
    set +e
    (
      set -e
      run_step "$step"
    ) 2>&1 | tee "$logs/$step.log" | show_progress
    status=$?
    set -e
    rm -f "$maven_log"
    if [ "$status" = 0 ]; then remember_step "$step" "$state"; else failed+=("$step"); fi
    table+=$(row "$step" "$status" $((SECONDS - started)))$'\n'
  done

  for step in ${failed[@]+"${failed[@]}"}; do
    failures_of "$step"
  done
  printf '\n%s' "$table"
  echo "tests: $(count_tests "${files[@]}")"
  [ ${#failed[@]} = 0 ]
}

run_step() {
  case $1 in
  provider-*) step_provider "${1#provider-}" ;;
  *) "step_${1//-/_}" ;;
  esac
}

# Runs Maven on every module, as many at once as there are processors. Of two -T, the user's comes first and counts.
# A module that does not build takes its dependents out: with --fail-never, they would get its jar from the local repository.
# A failed test must not, so Maven ignores it, and the log has to tell.
maven_to_the_end() {
  local status=0
  echo "${maven_begins:?}"
  MAVEN_OPTS=${MAVEN_OPTS-$maven_jvm} maven "${maven_options[@]}" -T1C --fail-at-end -Dmaven.test.failure.ignore "$@" |
    tee "$maven_log" || status=$?
  echo "${maven_ends:?}"
  [ "$status" = 0 ] && grep -q '^\[INFO\] BUILD SUCCESS' "$maven_log" && ! reports_an_error "$maven_log"
}

# Surefire also calls it an error if a JVM is slow to exit after its last test, which fails no build.
reports_an_error() {
  awk '/^\[ERROR\]/ && !/going to kill self fork JVM/ { found = 1 } END { exit !found }' "$1"
}

# Runs the tests that the options select. A selection that finds none is a mistake.
maven_test() {
  maven_to_the_end "$@" test || return
  case $(count_tests "$maven_log") in
  '0 passed'*)
    echo "verify: no test ran"
    return 1
    ;;
  esac
}

is_among() {
  local wanted=$1 word
  shift
  for word; do
    [ "$word" != "$wanted" ] || return 0
  done
  return 1
}
