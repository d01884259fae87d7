# shellcheck shell=bash
# Makes what ./verify and build/install print from the whole output of their steps.

# Between these two lines, a step's output is Maven's.
maven_begins='verify: Maven begins'
maven_ends='verify: Maven ends'

# Copies a step's output. Of Maven's, it shows only each module as it begins, and each test class that fails.
show_progress() {
  local line in_maven=false
  local module='^\[INFO\] Building (.*) [0-9][^ ]* +\[([0-9]+/[0-9]+)\]$' failed='<<< FAILURE! -- in (.*)$'
  while IFS= read -r line || [ -n "$line" ]; do
    if [[ $line = *"$maven_begins" ]]; then
      in_maven=true
    elif [[ $line = *"$maven_ends" ]]; then
      in_maven=false
    elif ! "$in_maven"; then
      printf '%s\n' "$line"
    elif [[ $line =~ $module ]]; then
      printf '%7s  %s\n' "${BASH_REMATCH[2]}" "${BASH_REMATCH[1]}"
    elif [[ $line =~ $failed ]]; then
      printf '%7s  %s\n' FAILED "${BASH_REMATCH[1]}"
    fi
  done
}

row() {
  local outcome=ok
  [ "$2" = 0 ] || outcome=FAILED
  printf '%-20s %-6s %3d min %02d s' "$1" "$outcome" $(($3 / 60)) $(($3 % 60))
}

# Each failed test of the step $1 with the beginning of its error, and each failed check. Of another program, its last words.
failures_of() {
  printf '\nverify: %s failed; its whole output is in target/verify/%s.log\n' "$1" "$1"
  errors_in "${logs:?}/$1.log"
  sed -n 's/.*<<< FAILURE! -- in \([^$]*\).*/\1/p' "$logs/$1.log" | sort -u | while IFS= read -r class; do
    logs_of_class "$class" "$logs/$1.begun"
  done
}

# Shows the errors in the log $1, or its other errors and its end if it has none of a known form.
errors_in() {
  awk '
    /^The logs of .* are in / { print; found = 1; next }
    /^\[(ERROR|WARNING)\] .*\.java:\[/ { print; next }
    /<<< (FAILURE|ERROR)!$/ { left = 25 }
    /^\[ERROR\] (Failed to execute goal|There was a timeout|verify:)/ { left = 5 }
    /^\[INFO\] .* SKIPPED$/ { sub(/^\[INFO\] /, ""); sub(/[ .]+SKIPPED$/, ""); print "NOT RUN, because another module failed: " $0 }
    /^\[INFO\] Running [^ ]+$/ { running[$3] }
    /\] Tests run: .* -- in / { delete running[$NF] }
    /^\[INFO\]/ { left = 0 }
    /^\tat (org\.junit|org\.apache\.maven|java\.base)/ { next }
    left-- > 0 { print; found = 1 }
    END { for (class in running) print "DID NOT END: " class; exit !found }' "$1" ||
    { grep -a '^\[ERROR\]' "$1" | head -n 20 || true; tail -n 40 "$1"; }
}

# Names the logs that the test class $1 has written since the file $2 was, with the seeds and the servers' logs that they name.
logs_of_class() {
  local file
  find . -path "*/surefire-reports/$1*-output.txt" -newer "$2" | while IFS= read -r file; do
    echo "The log of ${1##*.} is ${file#./}"
    grep -aiE '(^|[ .])seeds?[ =:]' "$file" | tail -n 5 | cut -c 1-200 || true
    grep -a '^The logs of .* are in ' "$file" || true
  done || true # a test of another user's files may have left a directory that cannot be read
}

count_tests() {
  awk -F '[:,]' '
    /\] Tests run: .*Skipped: [0-9]+$/ { run += $2; failed += $4 + $6; skipped += $8 }
    END { printf "%d passed, %d failed, %d skipped\n", run - failed - skipped, failed, skipped }' "$@"
}
