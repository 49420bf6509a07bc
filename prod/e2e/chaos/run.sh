#!/bin/sh
# `bazel run` starts this in the directory of the data files.
exec python3 -B -m prod.e2e.chaos.chaos "$@"
