#!/bin/sh
# Runs after a daemon has stopped. If it found its port in use by a task, this
# ends the task's processes that listen there, so that the next start succeeds.
# Other programs are left alone.
set -eu

[ -f "$QUORATE_BUSY_PORT_FILE" ] || exit 0
port=$(head -c 5 "$QUORATE_BUSY_PORT_FILE" | tr -cd 0-9)

listening_tasks() {
  for pid in $(ss -Hltnp "sport = :$port" | grep -o ',pid=[0-9]*' | cut -d = -f 2); do
    if grep -qs /mesos-containers.service/ "/proc/$pid/cgroup"; then echo "$pid"; fi
  done
}

pids=$(listening_tasks)
[ -n "$pids" ] || exit 0
echo "A task on the host's network has taken port $port of this daemon, and is" \
  "stopped; give it another port" >&2
echo "$pids" | xargs kill -TERM
for _ in $(seq 30); do
  pids=$(listening_tasks)
  [ -n "$pids" ] || exit 0
  sleep 0.1
done
echo "$pids" | xargs kill -KILL
