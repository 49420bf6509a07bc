#!/bin/bash
# Runs one slice of the scenarios, for a test that has too few seeds to slice
# them. slice.sh says how the slice is chosen. A scenario's slice depends only on
# its name, so a new scenario moves no other.
#
# usage: scenario_slice.sh PROGRAM COMMITS_FILE [FLAG...]
set -euo pipefail
program=$1 commits=$(cat "$2")
shift 2
slices=${QUORATE_SLICES:-20}
slice=$((commits % slices))
names=$("$program" --list "$@")
chosen=
for name in $names; do
  sum=$(cksum <<<"$name")
  if [ $((${sum% *} % slices)) = "$slice" ]; then chosen+=,$name; fi
done
echo "Slice $((slice + 1)) of $slices"
exec "$program" --scenario="${chosen#,}" "$@"
