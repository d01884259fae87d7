# shellcheck shell=bash
# Copies the results of whole TCK runs into the table at the end of docs/testing.md, which names one commit for all but its older rows.

results_page=docs/testing.md
commit_sentence='The table describes the commit'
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
    line="$test| $(cells_of "$report")"
    if [[ ! $2 =~ ^[0-9a-f]+$ ]]; then
      echo "verify: not recorded, because the code is not committed: $line"
      continue
    fi
    echo "verify: recorded in $results_page: $line"
    {
      sed -e "/$row_pattern/d" -e "s/^$commit_sentence [0-9a-f]*/$commit_sentence $2/" "$results_page"
      {
        rows_at "$2" | grep -vF "$test" || true
        echo "$line"
      } | LC_ALL=C sort
    } >"$1/page"
    cp "$1/page" "$results_page"
  done
}

# Prints the table's rows, and marks those whose code differs in the commit $1.
rows_at() {
  local described start test rest
  described=$(sed -n "s/^$commit_sentence \([0-9a-f]*\).*/\1/p" "$results_page")
  grep "$row_pattern" "$results_page" | while IFS='`' read -r start test rest; do
    [[ $rest = ' (older'* ]] || runs_same_code "$test" "$described" "$1" || rest=" (older: $described)$rest"
    echo "$start\`$test\`$rest"
  done
}

# Whether the test class $1, its provider, the client and the TCK are the same in the commits $2 and $3.
runs_same_code() {
  local source module paths=(pom.xml)
  source=$(git ls-files "provider-*/$1.java")
  [ -n "$source" ] || return 1
  paths+=("$source")
  for module in api history record-store tck testing "${source%%/*}"; do
    paths+=(":(glob)$module/**/src/main/**" ":(glob)$module/**/pom.xml")
  done
  git diff --quiet "$2" "$3" -- "${paths[@]}" 2>/dev/null
}

cells_of() {
  awk '
    function listed(rules) { return rules == "" ? "none" : substr(rules, 3) }
    sub(/^Leasehold TCK: /, "") { server = $0; next }
    /^took [0-9]+ s$/ { seconds = $2; next }
    /^[SH]?[0-9]/ { count[$4]++; rules[$4] = rules[$4] ", " $1 }
    END { printf "%s | %d:%02d | %d | %s | %s |\n", server, seconds / 60, seconds % 60, count["passed"], listed(rules["failed"]), listed(rules["untested"]) }' "$1"
}
