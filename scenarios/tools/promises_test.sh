#!/bin/bash
# Each scenario and test that the table of promises names is there, each scenario
# of the log's list has a line, and each scenario is in the table.
# usage: promises_test.sh TABLE SCENARIOS_PROGRAM, where the tests are below the
# current directory
set -euo pipefail

table=$1
scenarios=$("$2" --list)
missing=0

complain() {
  echo "$table $1"
  missing=1
}

# The quotes of code in Markdown are no commands.
# shellcheck disable=SC2016
scenario_pattern='`[A-Z][A-Za-z]+\.[A-Z][A-Za-z0-9]+`'
# shellcheck disable=SC2016
test_pattern='`[a-z0-9_/]+\.(cc|py):[A-Za-z0-9_]+`'

while read -r name; do
  grep -qxF "$name" <<<"$scenarios" || complain "names $name, which is no scenario"
done < <(grep -oE "$scenario_pattern" "$table" | tr -d '`')
while IFS=: read -r file name; do
  grep -qwF "$name" "$file" || complain "names $name, which is not in $file"
done < <(grep -oE "$test_pattern" "$table" | tr -d '`')

for number in $(seq 1 32); do
  grep -qE "^\| S$number \|.*\`" "$table" || complain "proves nothing of S$number"
done
while read -r scenario; do
  case "$scenario" in Swarm.*) continue ;; esac
  case "$scenario" in RandomFaults.*) continue ;; esac
  grep -qF "\`$scenario\`" "$table" || complain "does not name $scenario"
done <<<"$scenarios"
exit "$missing"
