#!/bin/bash
# Runs the model with 63 fixed seeds. `./dev hunt` tries new ones.
#
# usage: drawn_runs.sh SIMULATOR
set -euo pipefail
# Every eighth seed runs scripts instead.
for first in {1001..1065..8}; do
  "$1" --scenario=Swarm.Stack --first_seed="$first" --seeds=7
done
