#!/bin/sh
# The start of each guest's script. A check prints "passed: NAME" or
# "FAILED: NAME".

HOLDER=/sys/fs/cgroup/system.slice/mesos-containers.service

check() {
  name=$1
  shift
  if "$@"; then echo "passed: $name"; else echo "FAILED: $name"; fi
}

await() {
  for _ in $(seq 240); do
    "$@" 2>/dev/null && return
    sleep 0.5
  done
  return 1
}

# execute NAME COMMAND [FLAG]: runs a task with 32 MB. Prints to /tmp/NAME.
execute() {
  mesos-execute --master=127.0.0.1:5050 --checkpoint --name="$1" \
    --resources='cpus:0.5;mem:32' --command="$2" ${3:+"$3"} >"/tmp/$1" 2>&1
}

registered() {
  wget -qO- http://127.0.0.1:5051/metrics/snapshot |
    grep -q 'slave.\?/registered":1'
}

no_containers() { [ -z "$(find "$HOLDER" -name 'mesos-[0-9a-f][0-9a-f]*')" ]; }

export PATH=/usr/sbin:/usr/bin
