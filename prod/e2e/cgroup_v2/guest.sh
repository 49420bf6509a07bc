#!/bin/sh
# Runs inside the virtual machine of cgroup_v2_test.py. Each check prints
# "passed: NAME" or "FAILED: NAME".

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

has_limits() {
  cgroup=$(echo "$HOLDER"/mesos-*/c-*)
  [ "$(cat "$cgroup/memory.max" "$cgroup/cpu.weight" "$cgroup/pids.max" |
    xargs)" = "67108864 60 32768" ]
}

no_containers() { [ -z "$(find "$HOLDER" -name 'mesos-[0-9a-f][0-9a-f]*')" ]; }

export PATH=/usr/sbin:/usr/bin
check "only cgroup v2 is mounted" test -e /sys/fs/cgroup/cgroup.controllers

cd /test || exit
check "backend" ./isolation_test --gtest_filter='*/Cgroups'

systemctl start mesos-master mesos-agent
check "agent registers" await registered

execute greedy 'dd if=/dev/zero of=/dev/null bs=600M count=1'
check "out of memory" grep -q REASON_CONTAINER_LIMITATION_MEMORY /tmp/greedy
await no_containers

execute steady 'until [ -e /tmp/go ]; do sleep 1; done' &
await grep -q TASK_RUNNING /tmp/steady
check "limits are set" has_limits
systemctl daemon-reload
check "unit restarts with a live task" systemctl restart mesos-agent
await registered
check "limits survive" has_limits
touch /tmp/go
check "task survives" await grep -q TASK_FINISHED /tmp/steady
check "no cgroup is left" await no_containers

insmod /overlay.ko
docker-registry serve /registry.yml >/dev/null 2>&1 &
await wget -qO /dev/null http://127.0.0.1:5000/v2/
execute image 'sleep 1; dd if=/dev/zero of=/dev/null bs=600M count=1' \
  --docker_image=test/busybox:1
check "runc starts an image" grep -q TASK_RUNNING /tmp/image
check "image runs out of memory" grep -q LIMITATION_MEMORY /tmp/image
check "runc leaves no cgroup" await no_containers

execute victim 'sleep 1000' &
await grep -q TASK_RUNNING /tmp/victim
systemctl kill mesos-containers
check "killing the second unit ends tasks" await grep -q TASK_FAILED /tmp/victim
await systemctl --quiet is-active mesos-containers
execute again true
check "tasks run again" grep -q TASK_FINISHED /tmp/again

tail -n 20 /tmp/greedy /tmp/steady /tmp/image /tmp/again /var/log/mesos-*.log
