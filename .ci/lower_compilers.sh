#!/bin/bash
# Lowers the priority of a Bazel server's compilers, so that they cannot starve
# the tests beside them. Bazel has no such setting, and a wrapper around the
# compiler would put the checkout's path into every cache key.
#
# usage: lower_compilers.sh SERVER_PID CALLER_PID     runs until the caller ends
set -u
# A compiler may end at any moment, which is no error.
exec >/dev/null 2>&1

while [ -d "/proc/$2" ]; do
  wrappers=$(pgrep -d, -P "$1")
  for pid in $(pgrep -P "${wrappers:-$1}" '^clang'); do
    renice 10 "$pid"
    # Each action has its own session. Where Linux shares the CPUs among
    # sessions, only the session's priority counts.
    echo 10 >"/proc/$pid/autogroup"
  done
  sleep 1
done
