#!/bin/bash
# Each run in the file must still break the invariant that its line names.
#
# usage: open_seeds.sh SIMULATOR FILE
set -euo pipefail
status=0
while read -r line; do
  echo "$line" >"$TEST_TMPDIR/seed"
  report=$("$1" --seeds_file="$TEST_TMPDIR/seed" 2>&1) || true
  [[ $report != *"failed with seed"*"${line#*# }"* ]] || continue
  echo "$report"
  echo "This run no longer fails as expected. If its fault is fixed, move it to"
  echo "seeds.txt and turn its input on; otherwise find another seed."
  echo "  $line"
  status=1
done < <(grep '^[^#]' "$2")
exit "$status"
