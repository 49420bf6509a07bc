#!/bin/sh
# Runs the benchmark in the directory of its data files.
cd "$0.runfiles/quorate" || exit 1
exec python3 -B -m bench.migration.migration_bench --binaries="$PWD/prod" "$@"
