#!/bin/sh
# Runs the benchmark that has the name of this Bazel target, in the directory of
# its data files.
cd "$0.runfiles/quorate" || exit 1
exec python3 -B -m "bench.marathon.$(basename "$0")" "$@"
