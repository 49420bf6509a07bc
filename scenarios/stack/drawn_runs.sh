#!/bin/bash
# Runs the model with 62 fixed seeds. `./dev hunt` tries new ones.
#
# usage: drawn_runs.sh SIMULATOR
set -euo pipefail
# Every eighth seed runs scripts instead.
for first in {1001..1057..8}; do
  "$1" --scenario=Swarm.Stack --first_seed="$first" --seeds=7
done
# Seed 1066 is in open_seeds.txt.
"$1" --scenario=Swarm.Stack --seed=1065
"$1" --scenario=Swarm.Stack --first_seed=1067 --seeds=5
