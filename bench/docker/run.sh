#!/bin/sh
# `bazel run` starts this in the directory of the data files.
exec python3 -B -m bench.docker.docker_bench "$@"
