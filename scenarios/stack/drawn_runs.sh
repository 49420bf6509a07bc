#!/bin/bash
# 63 runs of the model, under seeds that belong to the tree under test: each
# commit tries new seeds, and a rerun of the same commit tries the same ones.
#
# usage: drawn_runs.sh SIMULATOR TREE_FILE
set -euo pipefail
first=$((8 * 16#$(sha256sum <"$2" | cut -c1-10)))
# Every eighth seed runs scripts instead.
for block in {0..8}; do
  "$1" --scenario=Swarm.Stack --first_seed=$((first + 8 * block + 1)) --seeds=7
done
