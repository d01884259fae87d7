# shellcheck shell=bash
# Copies the results of whole TCK runs into the table at the end of docs/testing.md.

results_page=docs/testing.md
row_pattern='^| .[A-Za-z0-9]*TckTest. '

tested_commit() {
  local commit
  if ! commit=$(git rev-parse --short=8 HEAD 2>/dev/null); then
    echo unknown
  elif [ -n "$(git status --porcelain -- . ":!$results_page")" ]; then
    echo "$commit with changes"
  else
    echo "$commit"
  fi
}

# Replaces the row of each report in the directory $1, which are of the commit $2. A server of the user's own (Outside*Tck) gets no row.
record_results() {
  local report test line
  for report in "$1"/*TckTest.txt; do
    [ -f "$report" ] || continue
    test=${report%.txt}
    test="| \`${test##*.}\` "
    line="$test| $2 | $(cells_of "$report")"
    if [[ ! $2 =~ ^[0-9a-f]+$ ]]; then
      echo "verify: not recorded, because the code is not committed: $line"
      continue
    fi
    echo "verify: recorded in $results_page: $line"
    {
      sed "/$row_pattern/d" "$results_page"
      {
        grep "$row_pattern" "$results_page" | grep -vF "$test" || true
        echo "$line"
      } | LC_ALL=C sort
    } >"$1/page"
    cp "$1/page" "$results_page"
  done
}

cells_of() {
  awk '
    function listed(rules) { return rules == "" ? "none" : substr(rules, 3) }
    sub(/^Leasehold TCK: /, "") { server = $0; next }
    /^took [0-9]+ s$/ { seconds = $2; next }
    /^[SH]?[0-9]/ { count[$4]++; rules[$4] = rules[$4] ", " $1 }
    END { printf "%s | %d:%02d | %d | %s | %s |\n", server, seconds / 60, seconds % 60, count["passed"], listed(rules["failed"]), listed(rules["untested"]) }' "$1"
}
