#!/bin/sh
# Runs the benchmark in the directory of its data files.
cd "${RUNFILES_DIR:-$0.runfiles}/quorate" || exit 1
exec python3 -B -m bench.ui.web_bench "$@"
